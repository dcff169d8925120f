/** The update of global services that depend on one another, with the real controllers and simulated boards. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource, podSchema } from "#api/kinds/pod.ts";
import { containerOrderAnnotation } from "#api/rules/container-order.ts";
import { findSuccessorWait } from "#api/rules/successor-wait.ts";
import { buildMayStopCondition, stopRequest } from "#capabilities/rollouts/contract/busy/stop-request.ts";
import { declaredFeatures } from "#previous-release/contract/declared-features.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { imageOf, RolloutFleet } from "#test/support/capabilities/rollouts/leader/stages/rollout-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";
import { changeFiles } from "#test/support/git-server.ts";

let fleet: RolloutFleet;
let home: string;
let busy: Set<string | undefined>;

beforeEach(async () => {
  fleet = await RolloutFleet.start("DaemonSet");
  busy = new Set();
  home = mkdtempSync(join(tmpdir(), "bramble-order-"));
});
afterEach(async () => {
  rmSync(home, { recursive: true });
  await fleet.small.stop();
});

const compose = (line: string) => bramble(`compose -f ${home} ${line}`);

function bramble(line: string) {
  const { test } = fleet.small;
  return brambleCommand(line, {
    actions: { connect: async () => connectionTo(test.api.asTransport(administrator)) },
    nowMs: test.clock.nowMs(),
    meanwhile: pass,
  });
}

/** Lets time pass, in which the boards answer the fleet's questions. */
async function pass(ms: number): Promise<void> {
  for (const pod of await fleet.pods()) {
    if (stopRequest.read(pod).value === undefined) continue;
    const answer = buildMayStopCondition({ reason: busy.has(pod.spec.nodeName) ? "Busy" : "Free", message: "a sale" });
    const conditions = [...(pod.status.conditions ?? []).filter(({ type }) => type !== answer.type), answer];
    await fleet.small.client.mergePatchStatus(podResource, pod.metadata, { status: { conditions } });
  }
  await fleet.small.pass(ms);
}

async function up(dbImage: string, tillImage: string, more = {}): Promise<void> {
  const deploy = { mode: "global" };
  const till = { image: tillImage, deploy, depends_on: { db: { condition: "service_healthy" } }, ...more };
  const services = { db: { image: dbImage, deploy }, till };
  changeFiles(home, { "compose.yaml": JSON.stringify({ name: "shop", services }) });
  expect(await compose("up -d")).toMatchObject({ code: 0 });
}

async function listBoardsWith(image: string, isWanted = (_: Pod) => true): Promise<string> {
  const pods = (await fleet.pods()).filter((pod) => imageOf(pod) === image && isWanted(pod));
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

const listOrdered = (image: string, action: string) =>
  listBoardsWith(image, (pod) => containerOrderAnnotation.read(pod).value?.action === action);

async function upEverywhere(dbImage: string, tillImage: string, more = {}): Promise<void> {
  await up(dbImage, tillImage, more);
  await untilOn(tillImage, "b1,b2,b3,b4");
  await fleet.small.pass(6_000);
}

/** A simulated board reports its containers only once it has followed an order. */
async function stopAndStart(): Promise<void> {
  for (const line of ["stop", "start"]) {
    await compose(line);
    await fleet.small.pass(500);
  }
}

const declare = (name: string, declaredFeatures: readonly string[]) =>
  fleet.small.client.mergePatchStatus(nodeResource, { name }, { status: { declaredFeatures } });

it("restarts no pinned board, and a busy one only when it is free", async () => {
  await upEverywhere("db1", "till1", { labels: { "bramble.io/may-stop-command": "idle" } });
  await stopAndStart();
  expect(await bramble("rollout pin -n shop daemonset/till --board b4")).toMatchObject({ code: 0 });
  busy.add("b1");
  const { code, err } = await compose("restart till");
  expect([code, err]).toEqual([0, expect.stringMatching(/till has not restarted on some boards/)]);
  expect(await listOrdered("till1", "restart")).toBe("b2,b3");
  busy.clear();
  await pass(1_000);
  expect(await listOrdered("till1", "restart")).toBe("b1,b2,b3");
  expect(await listBoardsWith("till1", (pod) => stopRequest.read(pod).state !== "absent")).toBe("");
});

it("restarts board by board, and stops at one whose container does not come back", async () => {
  await upEverywhere("db1", "till1");
  await stopAndStart();
  for (const board of fleet.small.boards.values()) board.healthy = false;
  expect((await compose("restart -t 0 till")).err).toContain("has not stopped");
  expect(await listOrdered("till1", "restart")).toMatch(/^b\d$/);
});

it("does not start the old version after a stop and a change, unless a user asks for it", async () => {
  await upEverywhere("db1", "till1");
  await compose("stop");
  await fleet.small.pass(500);
  await up("db1", "unready");
  await fleet.small.pass(5_000);
  expect([await listOrdered("db1", "start"), await listOrdered("till1", "stop")]).toEqual(["b1,b2,b3,b4", "b2,b3,b4"]);
  await compose("start");
  await fleet.small.pass(1_000);
  expect(await listOrdered("till1", "start")).toBe("b2,b3,b4");
});

it("says that an update waits for a stopped service", async () => {
  await upEverywhere("db1", "till1");
  await compose("stop db");
  await bramble("set image -n shop daemonset/till till=till2");
  await fleet.small.pass(3_000);
  expect((await readTillsWait())?.message).toContain("db, which is stopped");
});

it.each([
  ["rollout undo -n shop daemonset/till", "b1,b2,b3,b4"],
  ["rollout pin -n shop daemonset/till --board b3 --revision 1", "b3"],
])("%s waits for no unfinished rollout of the database", async (line, boards) => {
  await upEverywhere("db1", "till1");
  await upEverywhere("db1", "till2");
  await up("unready@b1", "till2");
  await fleet.small.pass(1_000);
  expect(await bramble(line)).toMatchObject({ code: 0 });
  await untilOn("till1", boards);
});

it("waits in the scheduler for a board of 0.9.0, and warns that it ignores a stop", async () => {
  await declare(
    "b2",
    declaredFeatures.filter((name) => name !== "PerBoardClaims"),
  );
  await up("unready", "till1");
  await fleet.small.pass(3_000);
  expect(await listBoardsWith("till1", ({ spec }) => spec.nodeName !== undefined)).toBe("b1,b3,b4");
  expect((await compose("stop db")).err).toContain("the containers run on there");
});
