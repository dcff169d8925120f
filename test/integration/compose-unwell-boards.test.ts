/** `bramble compose up --wait` in a fleet that is not all well, with the real controllers and simulated boards. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { ApiTransport } from "#api/exchange.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { logRunsPath } from "#protocol/log-runs.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { RolloutFleet } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let fleet: RolloutFleet;
let home: string;

beforeEach(async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  home = mkdtempSync(join(tmpdir(), "bramble-unwell-"));
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.small.stop();
});

function up(
  image: string,
  version: number,
  options = "--wait --wait-timeout 60",
  labels = { "bramble.io/rollout-policy": "none" },
  look = async () => {},
) {
  const web = { image, environment: { VERSION: version }, deploy: { mode: "global", labels } };
  changeFiles(home, { "compose.yaml": JSON.stringify({ name: "shop", services: { web } }) });
  const { test } = fleet.small;
  return brambleCommand(`compose -f ${home} up -d ${options}`.trim(), {
    actions: { connect: async () => connectionTo(test.api.asTransport(administrator)) },
    nowMs: test.clock.nowMs(),
    meanwhile: (ms) => fleet.small.pass(ms).then(look),
  });
}

/** Lets a board answer for each image as it does for `image`. */
function behaveAs(board: string, image: string): void {
  const simulated = fleet.small.boards.get(board);
  const statusOf = simulated?.statusOf;
  if (simulated !== undefined && statusOf !== undefined)
    simulated.statusOf = (pod) => statusOf({ ...pod, spec: { containers: [{ name: "web", image }] } });
}

it("ends past a board that did not work before, and names it", async () => {
  behaveAs("b2", "crashes");
  await up("till", 1, "");
  await fleet.small.pass(3_000);
  expect(await up("till", 2)).toMatchObject({
    code: 0,
    err: expect.stringContaining("web is not up to date on some boards (did not work before: b2)"),
  });
});

it.each([
  ["an update", true],
  ["a first version", false],
])("fails if %s crashes on the boards", async (_, isUpdate) => {
  if (isUpdate) await up("till", 1);
  expect(await up("crashes", 2)).toMatchObject({
    code: 1,
    err: expect.stringMatching(/web has failed|revision 1 failed/),
  });
});

it.each([
  ["careful", "the stage all waits for `bramble rollout approve`"],
  ["misspelt", "the RolloutPolicy misspelt does not exist"],
])("says once what a person must do before an update with the policy %s goes on", async (policy, words) => {
  await fleet.setPolicy({ stages: [{ name: "all", approval: true }] });
  await up("till", 1, "", { "bramble.io/rollout-policy": "careful" });
  await fleet.small.pass(10_000);
  const { err } = await up("till", 2, "--wait --wait-timeout 10", { "bramble.io/rollout-policy": policy });
  expect(err.split("\n").filter((line) => line.includes(words))).toEqual([
    expect.stringMatching(/^Waiting for shop: .*; see `bramble rollout status -n shop app\/shop`$/),
  ]);
});

it("fails if the update is undone, and names the command that shows only the failed revision's logs", async () => {
  await fleet.setPolicy({ deadlineSeconds: 3 });
  const labels = { "bramble.io/rollout-policy": "careful" };
  const { test } = fleet.small;
  // The boards keep a log of every pod that they have had.
  const pods = new Map<string, Pod>();
  const notePods = async () => {
    for (const pod of (await test.get("/api/v1/namespaces/shop/pods")).body.items) pods.set(pod.metadata.name, pod);
  };
  await up("till", 1, "", labels);
  await fleet.small.pass(10_000);
  const { code, err } = await up("unready", 2, undefined, labels, notePods);
  await fleet.small.pass(10_000);
  await notePods();
  const [, command = ""] = /shop has failed: .*undone.*; see `bramble (.*)`/.exec(err) ?? [];
  expect([code, command]).toEqual([1, "rollout logs -n shop app/shop"]);

  const runs = Array.from(pods, ([pod, { metadata, spec }]) => ({
    pod,
    run: pod,
    node: spec.nodeName,
    container: "web",
    startMs: 0,
    version: metadata.labels?.["controller-revision-hash"],
  }));
  const api = test.api.asTransport(administrator);
  const request: ApiTransport["request"] = async (asked, signal) =>
    asked.path === logRunsPath("shop")
      ? { status: 200, body: { runs, missing: [], isCut: false } }
      : api.request(asked, signal);
  async function* text(_: string, query: Readonly<Record<string, string>>) {
    yield Buffer.from(`2026-05-01T08:00:00Z I am ${pods.get(query["pod"] ?? "")?.spec.containers[0]?.image}\n`);
  }
  const connect = async () => connectionTo({ watch: (...asked) => api.watch(...asked), request }, { text });
  const listImages = async (line: string) => {
    const { out, err: said } = await brambleCommand(line, { actions: { connect } });
    return [said, ...new Set(out.match(/(?<=I am )\w+/g))];
  };
  expect(await listImages(command)).toEqual([
    expect.stringMatching(/^application\/shop: revision 2 failed on b1/),
    "unready",
  ]);
  expect(await listImages(`${command} --revision 1`)).toEqual(["application/shop: revision 1\n", "till"]);
  expect(await listImages(`${command} --revision 9`)).toEqual([expect.stringContaining("has no revision 9")]);
});
