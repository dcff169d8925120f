/** A site is cut off, its standby takes over, and the site returns: with the real API and controllers. */
import { afterEach, describe, expect, it } from "vitest";
import { eventResource } from "#api/kinds/event.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { StandbyFleet, web } from "#test/support/capabilities/sites/leader/standbys/standby-fleet.ts";

const barn = ["b1", "b2", "b3"];
let fleet: StandbyFleet;
afterEach(() => fleet.small.stop());

async function startProtected(boards = barn, kind: "Deployment" | "StatefulSet" = "Deployment") {
  fleet = await StandbyFleet.start(boards, kind);
  await fleet.create();
  const order = await fleet.reaches("Ready");
  const { holder, standby, podUid } = order.spec;
  const third = boards.find((board) => board !== holder && board !== standby);
  return { order, holder, standby, third, podUid, key: `Pod default/${order.metadata.name}` };
}

const listPlaces = async () => (await fleet.pods()).map(({ metadata, spec }) => [metadata.uid, spec.nodeName]);

describe.each(["Deployment", "StatefulSet"] as const)("a %s", (kind) => {
  it("keeps its pod through a cut and a takeover, also if the leader changes at every step", async () => {
    const { order, holder, standby, third, podUid, key } = await startProtected(barn, kind);
    fleet.unplug(barn);
    await fleet.pass(90_000);
    expect(await listPlaces()).toEqual([[podUid, holder]]);
    expect(await fleet.condition()).toMatchObject({ status: "Unknown", reason: "HolderOffline" });

    fleet.takeOver(order, [standby, third]);
    fleet.plug([standby, third]);
    await fleet.until("the takeover shows", async () => {
      await fleet.pass(500);
      await fleet.small.changeLeader();
      expect(fleet.board(standby).slice.has(key)).toBe(true);
      expect(await fleet.pods()).toHaveLength(1);
      return (await fleet.condition("StandbyTookOver")) !== undefined;
    });
    const message = `${standby} took the pod ${order.metadata.name} over from ${holder} at 2026-03-04T05:06:07Z`;
    expect((await fleet.condition("StandbyTookOver"))?.message).toBe(message);
    const events = (await fleet.small.client.list(eventResource)).items.filter((event) => event.message === message);
    expect(events.map(({ involvedObject }) => involvedObject.kind).sort()).toEqual([kind, "Pod"].sort());
    expect((await fleet.reaches("TooFewBoards")).spec).toMatchObject({ holder: standby, deciders: barn });

    fleet.plug([holder]);
    expect((await fleet.reaches("Ready")).spec.holder).toBe(standby);
    expect(await listPlaces()).toEqual([[podUid, standby]]);
    expect(fleet.board(standby).started).toEqual([podUid]);
    expect((await fleet.pods())[0]?.status.podIP).toBe(`10.42.${standby?.slice(1)}.2`);
  });
});

it("ends a double in a site of two, and with it the tokens of the former board", async () => {
  const { order, holder, standby, podUid } = await startProtected(["b1", "b2"]);
  const { test } = fleet.small;
  const boundObjectRef = { apiVersion: "v1", kind: "Pod", name: order.metadata.name };
  const path = "/api/v1/namespaces/default/serviceaccounts/default/token";
  const { token } = (await test.send("POST", path, { spec: { boundObjectRef } })).body.status;
  const isValid = async () => {
    const review = await test.send("POST", "/apis/authentication.k8s.io/v1/tokenreviews", { spec: { token } });
    return review.body.status.authenticated === true;
  };
  expect(await isValid()).toBe(true);
  fleet.takeOver(order, [standby]);
  await fleet.reaches("TakenOver");
  expect(fleet.board(holder).slice.has(`Pod default/${order.metadata.name}`)).toBe(false);
  expect(await isValid()).toBe(false);
  expect((await fleet.reaches("Ready")).spec).toMatchObject({ holder: standby, standby: holder });
  expect(await listPlaces()).toEqual([[podUid, standby]]);
});

it("moves nothing for one board of three that reports a takeover", async () => {
  const { order, holder, standby, third, podUid } = await startProtected();
  fleet.takeOver(order, [third, "b9"]);
  await fleet.pass(2000);
  fleet.amendments.clear();
  await fleet.pass(2000);
  fleet.takeOver(order, [standby]);
  await fleet.reaches("TakeoverUnconfirmed");
  await fleet.pass(70_000);
  expect(await listPlaces()).toEqual([[podUid, holder]]);
});

it("evicts as usual once the site has confirmed that it will not take over", async () => {
  const { holder, podUid } = await startProtected();
  fleet.unplug([holder]);
  await fleet.until("the pod is replaced", async () => (await fleet.pods()).length === 2);
  expect((await fleet.orders()).find(({ spec }) => spec.podUid === podUid)?.spec.standby).toBeUndefined();
});

it.each([
  ["a rollout", () => patchWorkload({ template: { metadata: { annotations: { again: "yes" } } } })],
  ["a scale-down", () => patchWorkload({ replicas: 0 })],
  ["a deletion", () => fleet.small.client.delete(fleet.resource, web)],
  ["a drain", drainHolder],
])("%s during the cut reaches the standby that has taken over", async (_, change) => {
  const { order, standby, third, podUid, key } = await startProtected();
  fleet.unplug(barn);
  await fleet.reaches("HolderOffline");
  await change();
  const findPod = async () => (await fleet.pods()).find(({ metadata }) => metadata.uid === podUid);
  await fleet.until(
    "the pod is being deleted",
    async () => (await findPod())?.metadata.deletionTimestamp !== undefined,
  );
  await fleet.pass(1000);
  expect((await fleet.orders()).find(({ spec }) => spec.podUid === podUid)?.spec.standby).toBe(standby);
  fleet.takeOver(order, [standby, third]);
  fleet.plug([standby, third]);
  await fleet.until("the standby has ended the pod", async () => (await findPod()) === undefined);
  await fleet.until("its order is gone", async () =>
    (await fleet.orders()).every(({ spec }) => spec.podUid !== podUid),
  );
  await fleet.until("its slice is empty", () => !fleet.board(standby).slice.has(key));
});

it("drops the order of a deleted pod whose holder waits for neighbours that were removed", async () => {
  const { order, holder, standby, third } = await startProtected();
  const { client } = fleet.small;
  fleet.unplug([standby, third]);
  // The finalizer stands for a holder that has no lease, and so does not report the pod as gone.
  const place = { ...web, name: order.metadata.name };
  await client.mergePatch(podResource, place, { metadata: { finalizers: ["example.com/wait"] } });
  await client.delete(podResource, place);
  for (const name of [standby, third]) await client.delete(nodeResource, { name: name ?? "" });
  await fleet.until("the order is gone", () => !fleet.board(holder).slice.has(`Standby default/${place.name}`));
});

function patchWorkload(spec: object): Promise<unknown> {
  return fleet.small.client.mergePatch(fleet.resource, web, { spec });
}

async function drainHolder(): Promise<void> {
  const { client } = fleet.small;
  for (const { metadata, spec } of await fleet.pods()) {
    await client.mergePatch(nodeResource, { name: spec.nodeName ?? "" }, { spec: { unschedulable: true } });
    await client.delete(podResource, metadata);
  }
}
