/** From the fleet's objects, through a voter's telemetry and store, to a reader of the API. */

import { expect, it } from "vitest";
import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { composeProjectLabel } from "#api/rules/applications/application-ref.ts";
import { makeDeployment, makeNode, makePod, readyConditions } from "#test/support/client/objects.ts";
import { HistoryFleet } from "#test/support/history/history-fleet.ts";
import { describeDuration } from "../../contract/wording.ts";

const web = { namespace: "default", name: "web" };

/** The project `wiki` has the Deployment `web`, with a pod on the board `shed`. */
async function openFleet() {
  const fleet = await HistoryFleet.open();
  const { client } = fleet.run;
  const setCrashing = (isCrashing: boolean) => {
    const state = isCrashing ? { waiting: { reason: "CrashLoopBackOff" } } : { running: {} };
    const containerStatuses = [{ name: "main", image: "a", imageID: "", ready: !isCrashing, restartCount: 3, state }];
    const conditions = readyConditions.map((each) => ({ ...each, status: isCrashing ? "False" : "True" }));
    return fleet.run.client.mergePatchStatus(podResource, web, {
      status: { phase: "Running", conditions, containerStatuses },
    });
  };
  const setReady = (status: string) => {
    const conditions = [{ type: "Ready", status, lastTransitionTime: formatTime(fleet.clock.now()) }];
    return fleet.run.client.mergePatchStatus(nodeResource, { name: "shed" }, { status: { conditions } });
  };
  await client.create(nodeResource, { ...makeNode("shed"), metadata: { name: "shed" } });
  const labels = { [composeProjectLabel]: "default.wiki" };
  await client.create(deploymentResource, { ...makeDeployment("web"), metadata: { ...web, labels } });
  const owner = { apiVersion: "apps/v1", kind: "ReplicaSet", name: "web-abc", uid: "1", controller: true };
  const metadata = { ...web, labels: { "pod-template-hash": "abc" }, ownerReferences: [owner] };
  await client.create(podResource, { ...makePod("web", { spec: { nodeName: "shed" } }), metadata });
  await setReady("True");
  await setCrashing(false);
  await fleet.pass(60);
  return { fleet, setCrashing, setReady };
}

it("tells a crash and an absence in order after a power cut, and nothing of a short hitch", async () => {
  const { fleet, setCrashing, setReady } = await openFleet();
  for (const [change, seconds] of [
    [() => setCrashing(true), 8],
    [() => setCrashing(false), 30],
    [() => setCrashing(true), 120],
    [() => setCrashing(false), 30],
    [() => setReady("Unknown"), 63],
    [() => setReady("True"), 20],
  ] as const) {
    await change();
    await fleet.pass(seconds);
  }
  await fleet.cutPower(fleet.clock.nowMs() + 3_600_000);
  const { entries } = await fleet.read({ namespace: "default", application: "wiki" });
  expect(entries).toMatchObject([
    { type: "problem", title: "default/web keeps crashing", application: "wiki", durationSeconds: 120, count: 1 },
    { type: "absence", title: "shed is offline", boards: ["shed"], durationSeconds: 63 },
  ]);
  expect(entries[1]?.detail).toBe("default/wiki is Down.");
  expect((await fleet.read()).entries).toEqual(entries);
  expect((await fleet.read({ application: "other" })).entries).toEqual([]);
});

it("continues a lasting problem over an election and a power cut, without a write", async () => {
  const { fleet, setCrashing } = await openFleet();
  await setCrashing(true);
  await fleet.pass(30);
  const writes = fleet.store.transactions;
  await fleet.elect();
  await fleet.pass(300);
  expect(fleet.store.transactions).toBe(writes);

  // After a boot, the pod runs for a while before it crashes again.
  await fleet.cutPower(fleet.clock.nowMs() + 3_600_000);
  await setCrashing(false);
  await fleet.pass(0.5);
  await fleet.elect();
  await fleet.pass(60);
  await setCrashing(true);
  await fleet.pass(900);
  expect(fleet.store.transactions).toBe(writes + 2);
  const { entries } = await fleet.read({ since: { seconds: 60 } });
  expect(entries).toMatchObject([{ isOpen: true, count: 1 }]);
  expect(entries[0]?.durationSeconds).toBeCloseTo(30 + 300 + 3600 + 960, -1);
});

it("ends a problem that was mended while there was no leader", async () => {
  const { fleet, setCrashing } = await openFleet();
  await setCrashing(true);
  await fleet.pass(100);
  await setCrashing(false);
  await fleet.cutPower(fleet.clock.nowMs());
  await fleet.pass(130);
  const { entries } = await fleet.read();
  expect(entries.map(describeDuration)).toEqual([expect.stringMatching(/^for at most (99|100) seconds$/)]);
});

it("does not add a power cut to a problem that began before the date was corrected", async () => {
  const { fleet, setReady } = await openFleet();
  fleet.run.history.record({ id: "earlier", type: "change", title: "earlier" });
  await fleet.pass(4);
  await fleet.cutPower(fleet.clock.nowMs());
  await fleet.pass(60);
  await setReady("Unknown");
  await fleet.pass(60);
  fleet.clock.set(fleet.clock.nowMs() + 8 * 3_600_000);
  await fleet.pass(60);
  await setReady("True");
  await fleet.pass(30);
  const { entries } = await fleet.read();
  expect(entries.at(-1)).toMatchObject({ type: "absence", durationSeconds: 120 });
});

it("keeps the first outages of a flapping board apart, and counts the rest with few writes", async () => {
  const { fleet, setReady } = await openFleet();
  const writes = fleet.store.transactions;
  for (let round = 0; round < 40; round += 1) {
    await setReady("Unknown");
    await fleet.pass(30);
    await setReady("True");
    await fleet.pass(30);
  }
  await fleet.pass(700);
  const single = { count: 1, durationSeconds: 30 };
  const rest = { count: 36, durationSeconds: 36 * 60 - 30 };
  expect((await fleet.read()).entries).toMatchObject([single, single, single, single, rest]);
  // Six beginnings and ends, the counts 3, 4, 8, 16 and 32, and the last end.
  expect(fleet.store.transactions - writes - 80).toBe(18);
});
