/** Pins of Compose projects and applied manifests, with the real controllers and simulated boards. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodActive, isPodReady } from "#api/kinds/pod-state.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { accountTransport } from "#apiserver/authorization/account-transport.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { SmallFleet } from "#test/support/boards/small-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let fleet: SmallFleet;
let home: string;
let api: ApiTransport;

const project = (till: number, screen: number) => `name: shop
services:
  till: {image: "till:${till}", deploy: {mode: global, labels: {bramble.io/rollout-policy: none}}}
  screen: {image: "screen:${screen}", deploy: {mode: global}}
  report: {image: report}
`;
const manifest = (tag: number) => `apiVersion: apps/v1
kind: DaemonSet
metadata: {name: till, annotations: {team: "${tag}"}}
spec:
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}}
    spec: {containers: [{name: till, image: "till:${tag}"}]}
`;

beforeEach(async () => {
  fleet = await SmallFleet.start(["b1", "b2"]);
  await fleet.pass(500);
  api = fleet.test.api.asTransport(administrator);
  home = mkdtempSync(join(tmpdir(), "bramble-pins-"));
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.stop();
});

function bramble(line: string) {
  const connect = async () => connectionTo(api);
  return brambleCommand(line, {
    actions: { connect },
    nowMs: fleet.test.clock.nowMs(),
    meanwhile: (ms) => fleet.pass(ms),
  });
}

/** Runs a command that must succeed, and returns all its output. */
async function run(line: string): Promise<string> {
  const { code, out, err } = await bramble(line);
  expect(code, err).toBe(0);
  return out + err;
}

async function up(till: number, screen: number): Promise<void> {
  changeFiles(home, { "compose.yaml": project(till, screen) });
  await run(`compose -f ${home} up -d --wait --wait-timeout 60`);
}

/** Waits until b1 and b2 run these images, apart from the Deployment's. */
async function runs(...expected: readonly string[]): Promise<void> {
  const read = async () => {
    const pods = (await fleet.client.list(podResource)).items
      .filter((pod) => isPodActive(pod) && isPodReady(pod))
      // A stopped service keeps its pod.
      .filter(({ status }) => status.containerStatuses?.[0]?.state.terminated === undefined);
    const listImages = (board: string) =>
      pods.filter(({ spec }) => spec.nodeName === board).map(({ spec }) => spec.containers[0]?.image);
    return ["b1", "b2"].map((board) =>
      listImages(board)
        .filter((image) => image !== "report")
        .sort()
        .join(" "),
    );
  };
  await fleet
    .until(`${expected}`, async () => `${await read()}` === `${expected}`)
    .catch(async () => expect(await read()).toEqual(expected));
}

it("pins a project's services through applies, undos and stops, and shows it", async () => {
  await up(1, 1);
  const pinned = await run("rollout pin app/shop --board b2");
  expect(pinned).toContain("application/shop pinned to revision 1 on 1 board: b2");
  expect(pinned).toContain("not pinned, because they have no pod on each board: report");
  await up(2, 1);
  await up(3, 1);
  await runs("screen:1 till:3", "screen:1 till:1");
  expect(await run("compose -p shop ps till")).toMatch(/till:1 +till +Running, pinned for \d+s +b2/);
  expect(await run("rollout history app/shop")).toMatch(/application\/shop\n.*Pinned to revision 1, for \d+s: b2/s);

  await run("rollout pin app/shop --board b2 --revision 2");
  await runs("screen:1 till:3", "screen:1 till:2");
  await up(4, 2);
  await run("rollout undo app/shop --yes");
  await runs("screen:1 till:3", "screen:1 till:2");
  await run("compose -p shop stop");
  await runs("", "");
  await up(5, 3);
  await runs("screen:3 till:5", "screen:1 till:2");

  await run("rollout unpin app/shop --board b2");
  await runs("screen:3 till:5", "screen:3 till:5");
});

it("restarts a project without waiting for its pinned board", async () => {
  await up(1, 1);
  await run("rollout pin app/shop --board b2");
  await fleet.pass(200);
  expect(await run("compose -p shop restart till")).toBe(
    "till restarted\nWarning: till has not restarted on some boards (pinned: b2): see `bramble rollout status`\n",
  );
});

it.each(["apply", "apply --server-side"])("keeps a pin through `%s`, without a conflict", async (apply) => {
  for (const tag of [1, 2, 3]) {
    changeFiles(home, { "till.yaml": manifest(tag) });
    await run(`${apply} -f ${home}`);
    await runs(`till:${tag}`, "till:1");
    if (tag === 1) await run("rollout pin daemonset/till --board b2");
  }
  await run("rollout undo daemonset/till");
  await runs("till:2", "till:1");
  await run("delete daemonset/till");
  await runs("", "");
});

it.each(["daemonset/till", "app/till --yes"])(
  "applies a corrected manifest after `rollout undo %s`",
  async (undone) => {
    for (const tag of [1, 2, 3]) {
      changeFiles(home, { "till.yaml": manifest(tag) });
      await run(`apply -f ${home}`);
      await runs(`till:${tag}`, `till:${tag}`);
      if (tag === 2) await run(`rollout undo ${undone}`);
    }
  },
);

it("says that a group's value does not reach a pinned board, and that its own does", async () => {
  await up(1, 1);
  await run("rollout pin app/shop --board b2");
  await fleet.pass(200);
  await run("label board b2 shop=north");
  const warning = "Pinned boards keep their earlier values until you unpin them: b2.";
  expect(await run("values set app/shop -c till A=1 --boards shop=north")).toContain(warning);
  expect(await run("values show app/shop --board b2")).toContain(
    "On b2, the change of A waits until the board is unpinned.",
  );
  expect(await run("values set app/shop -c till A=2 --board b2")).toMatch(/^(?!.*Pinned).*This applies at once on b2/s);
  expect((await bramble("rollout pin shop --board b2")).err).toContain("`app/shop`");
});

it("lets those pin who may change the workload", async () => {
  changeFiles(home, { "till.yaml": manifest(1) });
  await run(`apply -f ${home}`);
  await runs("till:1", "till:1");
  for (const role of ["view", "edit"]) {
    await run(`create serviceaccount ${role}`);
    await run(`create rolebinding ${role} --clusterrole=${role} --serviceaccount=default:${role}`);
  }
  await fleet.pass(500);
  const readPinned = async () =>
    Array.from(readBoardPins(await fleet.client.get(daemonSetResource, { namespace: "default", name: "till" })).keys());

  api = accountTransport(fleet.test.api, { namespace: "default", name: "view" });
  expect((await bramble("rollout pin daemonset/till --board b2")).err).toContain("patch");
  api = accountTransport(fleet.test.api, { namespace: "default", name: "edit" });
  expect((await bramble("rollout pin daemonset/till --board b9")).err).toContain("does not run on b9");
  expect(await readPinned()).toEqual([]);
  await run("rollout pin daemonset/till --all-boards");
  await run("rollout unpin daemonset/till --board b1");
  expect(await readPinned()).toEqual(["b2"]);
  expect(await run("rollout status daemonset/till --watch=false")).toMatch(/b2 +pinned +to revision 1, for \d+s\n/);
});
