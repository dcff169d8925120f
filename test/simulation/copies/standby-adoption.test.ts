/** A real voter's controllers for standbys and for copies, with boards that only report. */
import { expect, it, onTestFinished } from "vitest";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { findCondition } from "#api/meta/condition.ts";
import { nodeAffinityForBoard } from "#api/rules/volumes/volume-board.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { type CopyReport, serializeCopyReports } from "#capabilities/volumes/contract/copy-report.ts";
import { copiedCondition } from "#capabilities/volumes/contract/copy-settings.ts";
import { copyReportsAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { administrator } from "#test/support/apiserver/test-api.ts";
import { StandbyFleet } from "#test/support/capabilities/sites/leader/standbys/standby-fleet.ts";
import { brambleCommand, connectionTo } from "#test/support/cli/bramble-command.ts";

async function startProtectedPod() {
  const fleet = await StandbyFleet.start(["b1", "b2"]);
  onTestFinished(() => fleet.small.stop());
  const { client, test } = fleet.small;
  const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  const spec = {
    accessModes: ["ReadWriteOnce"],
    storageClassName: "local-copied",
    resources: { requests: { storage: "1Mi" } },
  };
  await test.send("POST", claims, { metadata: { name: "data" }, spec });
  await fleet.create({ volumes: [{ name: "data", persistentVolumeClaim: { claimName: "data" } }] });
  await fleet.reaches("PromotionNotAllowed");
  const annotations = { "bramble.io/promote-after": "10s" };
  await test.send("PATCH", `${claims}/data`, { metadata: { annotations } }, "application/merge-patch+json");

  const readVolume = async () => (await client.list(persistentVolumeResource)).items[0];
  const readPlan = () => readVolume().then((volume) => volume && getCopyPlan(volume));
  await fleet.until("the plan names the standby", async () => (await readPlan())?.standby !== undefined);
  const order = await fleet.reaches("Ready");
  const { holder, standby = "", podUid } = order.spec;
  expect(await readPlan()).toMatchObject({
    source: holder,
    keepers: [standby],
    standby: { board: standby, pod: podUid },
  });
  const { name = "" } = (await readVolume())?.metadata ?? {};
  const report = (copy: CopyReport) => {
    const metadata = { annotations: { [copyReportsAnnotation]: serializeCopyReports(new Map([[name, copy]])) } };
    return client.mergePatch(nodeResource, { name: standby }, { metadata });
  };
  return { fleet, order, holder, standby, podUid, readVolume, readPlan, report };
}

it.each([
  ["has told of its copy", { isKept: true, copy: { epoch: 1 } }],
  ["has completed its copy while it was away", { isKept: true }],
])("the volume follows the pod without a restart to a standby that %s", async (_, lastReport) => {
  const { fleet, order, holder, standby, podUid, readVolume, readPlan, report } = await startProtectedPod();
  await report(lastReport);

  // The standby's report on the pod arrives before that on the volume.
  fleet.unplug([holder]);
  fleet.takeOver(order, [standby]);
  await fleet.until("the leader asks for the copy", async () => (await readPlan())?.stage === "choosing");
  await report({ promoted: { epoch: 2, pod: podUid } });
  await fleet.until("the volume has followed", async () => (await readPlan())?.source === standby);
  await fleet.pass(15_000);

  expect((await readVolume())?.spec.nodeAffinity).toEqual(nodeAffinityForBoard(standby));
  const plan = await readPlan();
  expect([plan?.former, plan?.standby?.board === standby]).toEqual([
    [{ board: holder, epoch: 3, fate: "aside" }],
    false,
  ]);
  const pods = (await fleet.pods()).map(({ metadata, spec }) => [
    metadata.uid,
    metadata.deletionTimestamp,
    spec.nodeName,
  ]);
  expect(pods).toEqual([[podUid, undefined, standby]]);
});

it("the pod leaves a standby that reports no copy when it is asked, and the volume stays", async () => {
  const { fleet, order, holder, standby, podUid, readPlan, report } = await startProtectedPod();
  await report({ isKept: true });
  const isPodKept = async () =>
    (await fleet.pods()).some(({ metadata }) => metadata.uid === podUid && metadata.deletionTimestamp === undefined);

  fleet.unplug([holder]);
  fleet.takeOver(order, [standby]);
  await fleet.until("the leader asks for the copy", async () => (await readPlan())?.stage === "choosing");
  await fleet.pass(10_000);
  expect(await isPodKept()).toBe(true);
  await fleet.pass(10_000);
  expect(await isPodKept()).toBe(false);
  await fleet.until("the leader asks no more", async () => (await readPlan())?.stage === undefined);
  expect((await readPlan())?.source).toBe(holder);
});

it("the former holder does not stand by with its older data while the volume has not followed", async () => {
  const { fleet, order, holder, standby, podUid, report } = await startProtectedPod();
  await report({ isKept: true, copy: { epoch: 1 } });
  const readOrder = async () => (await fleet.orders())[0];

  fleet.takeOver(order, [holder, standby]);
  await fleet.until("the roles have changed", async () => (await readOrder())?.spec.holder === standby);
  expect((await readOrder())?.spec.standby).toBeUndefined();
  expect((await readOrder())?.status.message).toContain(`the claim data has not followed the pod to ${standby} yet`);

  await report({ promoted: { epoch: 2, pod: podUid } });
  await fleet.until("the former holder stands by", async () => (await readOrder())?.spec.standby === holder);
});

/** The site is away, its standby takes over, and the pod is deleted by force. Then the holder returns alone. */
async function loseTrackOfStandby() {
  const started = await startProtectedPod();
  const { fleet, holder, standby, podUid, report } = started;
  await report({ isKept: true, copy: { epoch: 1 } });
  fleet.unplug([holder, standby]);
  await fleet.pass(20_000);
  for (const pod of await fleet.pods()) await fleet.small.client.remove(podResource, pod, { gracePeriodSeconds: 0 });
  await fleet.pass(5_000);
  fleet.plug([holder]);
  await fleet.pass(40_000);
  const readPod = async () => (await fleet.pods()).find(({ metadata }) => metadata.uid !== podUid);
  const wait = findCondition((await readPod())?.status.conditions, "PodScheduled")?.message ?? "";
  expect(wait).toContain(`its standby ${standby}`);
  const reachesBoard = (board: string) =>
    fleet.until(`the pod is on ${board}`, async () => (await readPod())?.spec.nodeName === board);
  return { ...started, wait, readPod, reachesBoard };
}

it("a new pod waits for the standby's report, and then starts on the standby's data", async () => {
  const { fleet, standby, podUid, report, readPod, reachesBoard } = await loseTrackOfStandby();
  fleet.plug([standby]);
  await fleet.pass(60_000);
  expect((await readPod())?.spec.nodeName).toBeUndefined();
  await report({ promoted: { epoch: 2, pod: podUid } });
  await reachesBoard(standby);
});

it("a new pod starts on the source once the standby has answered that it took nothing over", async () => {
  const { fleet, holder, standby, podUid, report, readPod, reachesBoard } = await loseTrackOfStandby();
  fleet.plug([standby]);
  await report({ isKept: true, copy: { epoch: 1 }, stoodDown: "an earlier pod" });
  await fleet.pass(20_000);
  expect((await readPod())?.spec.nodeName).toBeUndefined();
  await report({ isKept: true, copy: { epoch: 1 }, stoodDown: podUid });
  await reachesBoard(holder);
});

it("the command that the waiting pod and its claim name lets the pod start without the standby", async () => {
  const { fleet, holder, wait, reachesBoard } = await loseTrackOfStandby();
  const { client, test } = fleet.small;
  const command = /`bramble (.*?)`/.exec(wait)?.[1] ?? "no command";
  const claim = await client.get(persistentVolumeClaimResource, { namespace: "default", name: "data" });
  expect(findCondition(claim?.status.conditions, copiedCondition)?.message).toContain(command);
  const connect = async () => connectionTo(test.api.asTransport(administrator));
  const options = { actions: { connect }, meanwhile: () => fleet.pass(250) };
  const unforced = await brambleCommand(`${command.replace(" --force", "")} --yes`, options);
  expect(unforced.err).toContain("may be running the pod with newer data");
  const { code, err } = await brambleCommand(`${command} --yes`, options);
  expect(code, err).toBe(0);
  await reachesBoard(holder);
});
