/** The update of global services that depend on one another, with the real controllers and simulated boards. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { daemonSetResource } from "../../src/api/kinds/apps/daemon-set.ts";
import { podSchema } from "../../src/api/kinds/pod.ts";
import { findSuccessorWait } from "../../src/api/rules/successor-wait.ts";
import { administrator } from "../support/apiserver/test-api.ts";
import { imageOf, RolloutFleet } from "../support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "../support/cli/bramble-command.ts";
import { changeFiles } from "../support/git-server.ts";

let fleet: RolloutFleet;
let home: string;

beforeEach(async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  home = mkdtempSync(join(tmpdir(), "bramble-order-"));
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.small.stop();
});

function compose(line: string) {
  const { test } = fleet.small;
  return brambleCommand(`compose -f ${home} ${line}`, {
    actions: { connect: async () => connectionTo(test.api.asTransport(administrator)) },
    nowMs: test.clock.nowMs(),
    meanwhile: (ms) => fleet.small.pass(ms),
  });
}

async function up(dbImage: string, tillImage: string): Promise<void> {
  const deploy = { mode: "global" };
  const till = { image: tillImage, deploy, depends_on: { db: { condition: "service_healthy" } } };
  const services = { db: { image: dbImage, deploy }, till };
  changeFiles(home, { "compose.yaml": JSON.stringify({ name: "shop", services }) });
  expect(await compose("up -d")).toMatchObject({ code: 0 });
}

async function listBoardsWith(image: string): Promise<string> {
  const pods = (await fleet.pods()).filter((pod) => imageOf(pod) === image);
  return pods
    .map(({ spec }) => spec.nodeName)
    .sort()
    .join();
}

const untilOn = (image: string, boards: string) =>
  fleet.small.until(`${image} is on ${boards}`, async () => (await listBoardsWith(image)) === boards);

async function readTillsWait() {
  const { status } = await fleet.small.client.get(daemonSetResource, { namespace: "shop", name: "till" });
  return findSuccessorWait(status.conditions);
}

it("leaves the first wait to each board, and shows it", async () => {
  const waiting = { reason: "WaitingForDependency", message: "waiting until db is healthy" };
  for (const board of fleet.small.boards.values()) {
    const { statusOf } = board;
    const till = { name: "till", image: "", imageID: "", ready: false, restartCount: 0, state: { waiting } };
    board.statusOf = (pod) =>
      imageOf(podSchema.parse(pod)) === "till1" ? { containerStatuses: [till] } : statusOf(pod);
  }
  await up("unready", "till1");
  await untilOn("till1", "b1,b2,b3,b4");
  await fleet.small.pass(1_000);
  expect((await compose("ps till")).out).toMatch(/Waiting until db is healthy +b2/);
});

it("keeps the old till on each board that lacks the new database, and follows that board by board", async () => {
  await up("db1", "till1");
  await untilOn("till1", "b1,b2,b3,b4");
  await fleet.small.pass(10_000);
  await up("unready@b2", "till2");
  await untilOn("till2", "b1");
  await fleet.small.pass(30_000);
  expect(await listBoardsWith("till1")).toBe("b2,b3,b4");
  expect(await readTillsWait()).toMatchObject({
    message: "each board is updated once the current version of db is healthy there",
  });
  await up("db3", "till2");
  await untilOn("till2", "b1,b2,b3,b4");
});

it("goes past a board whose database has failed, and says so", async () => {
  await up("crashes@b1", "till1");
  await untilOn("till1", "b1,b2,b3,b4");
  await fleet.small.pass(3_000);
  await up("crashes@b1", "till2");
  await untilOn("till2", "b2,b3,b4");
  expect(await readTillsWait()).toMatchObject({
    reason: "DependencyFailed",
    message: expect.stringContaining("on b1"),
  });
});
