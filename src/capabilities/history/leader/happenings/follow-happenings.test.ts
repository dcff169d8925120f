import { expect, it } from "vitest";
import type { ApiRequest } from "#api/exchange.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { boardLabel } from "#api/volume-names.ts";
import { buildSuccessorNode } from "#apiserver/joining/approval/approved-node.ts";
import {
  type CopyPlan,
  copyPlanAnnotation,
  copyPlanOrder,
  createInitialPlan,
} from "#capabilities/volumes/contract/copy-plan.ts";
import { createSender } from "#client/reply.ts";
import { HistoryFleet } from "#test/support/history/history-fleet.ts";
import { describeMove } from "./data-entries.ts";
import { recordFleetRestore } from "./fleet-restore.ts";

it("tells of a restore, a drain and a sent alert once, and of none that the voter finds at its start", async () => {
  const fleet = await HistoryFleet.open();
  async function write(method: ApiRequest["method"], path: string, body: object) {
    const contentType = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    await createSender(fleet.run.client.transport)({ method, path, body, contentType });
    await fleet.pass(1);
  }
  const claims = "/api/v1/namespaces/default/persistentvolumeclaims";
  const receivers = "/apis/bramble.io/v1/alertreceivers";
  const restored = (text: string) => ({ name: "data", annotations: { "bramble.io/restored": text } });
  const drain = (reason: string) => ({
    status: { conditions: [{ type: "bramble.io/Drained", status: "False", reason }] },
  });
  const alert = { id: "1", problem: "x", severity: "warning", title: "shed is hot", startsAt: "2027-05-01T20:00:00Z" };
  const spec = { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } } };
  await write("POST", claims, { metadata: restored("long ago"), spec });
  await write("PATCH", `${claims}/data`, { metadata: restored("from the backup 1a") });
  await write("POST", "/api/v1/nodes", { metadata: { name: "shed" } });
  for (const reason of ["Draining", "Drained"]) await write("PATCH", "/api/v1/nodes/shed/status", drain(reason));
  await write("POST", receivers, {
    metadata: { name: "phone" },
    spec: { type: "ntfy", url: "https://ntfy.example/a" },
  });
  for (const isSent of [false, true])
    await write("PATCH", `${receivers}/phone/status`, { status: { alerts: [{ ...alert, isSent }] } });
  await fleet.pass(5);
  await fleet.cutPower(Date.UTC(2027, 4, 1, 21));
  for (const how of ["restored", "recovered"] as const) {
    const mutations = await recordFleetRestore(fleet.store.reader, how, "shed", fleet.clock);
    await fleet.store.transact({ compares: [], mutations });
    await fleet.pass(2);
  }
  expect((await fleet.read()).entries).toMatchObject([
    { title: "The claim default/data was restored", detail: "from the backup 1a" },
    { title: "shed was drained" },
    { title: "An alert was sent to phone", detail: "shed is hot" },
    { title: "The fleet was restored on shed" },
    { title: "The fleet was recovered on shed" },
  ]);
});

it("tells of a move or a promotion when the new board has the volume, and of none that has failed", () => {
  const lists = { keepers: [], dropped: [], former: [], passedOver: [], behind: [] };
  const first: CopyPlan = {
    ...lists,
    source: "a",
    epoch: 1,
    intervalMs: 1,
    mayBeEmpty: false,
    wasCopied: true,
    round: 0,
  };
  const volumeWith = (plan: CopyPlan) =>
    persistentVolumeResource.schema.parse({
      apiVersion: "v1",
      kind: "PersistentVolume",
      metadata: {
        name: "v",
        labels: { [boardLabel]: plan.source },
        annotations: { [copyPlanAnnotation]: JSON.stringify(plan) },
      },
      spec: { claimRef: { namespace: "shop", name: "db" } },
    });
  const tell = (old: CopyPlan, plan: CopyPlan) => describeMove(volumeWith(old), volumeWith(plan))?.title;
  const moved: CopyPlan = { ...first, source: "b", epoch: 2, former: [{ board: "a", epoch: 2, fate: "remove" }] };
  const moving = { ...moved, takeover: { from: "a" } };
  expect(tell(first, moving)).toBeUndefined();
  expect(tell(moving, moved)).toBe("The claim shop/db moved from a to b");
  expect(tell(moving, { ...first, epoch: 3 })).toBeUndefined();
  expect(tell(first, { ...moved, former: [{ board: "a", epoch: 2, fate: "aside" }] })).toBe(
    "The claim shop/db went on with its copy on b",
  );
});

it("tells of a replaced board, and of the true source of each claim's data", async () => {
  const fleet = await HistoryFleet.open();
  const { client } = fleet.run;
  async function patch(path: string, body: object) {
    const contentType = "application/merge-patch+json";
    await createSender(client.transport)({ method: "PATCH", path: `/api/v1/${path}`, body, contentType });
    await fleet.pass(1);
  }
  const node = await client.create(
    nodeResource,
    nodeResource.schema.parse({ apiVersion: "v1", kind: "Node", metadata: { name: "b" } }),
  );
  const first = createInitialPlan("a");
  const volume = persistentVolumeResource.schema.parse({
    apiVersion: "v1",
    kind: "PersistentVolume",
    metadata: { name: "v", labels: { [boardLabel]: "a" }, annotations: copyPlanOrder.entry(first) },
    spec: {
      claimRef: { namespace: "default", name: "db" },
      accessModes: ["ReadWriteOnce"],
      capacity: { storage: "1Gi" },
      hostPath: { path: "/v" },
    },
  });
  await client.create(persistentVolumeResource, volume);
  await fleet.pass(1);
  // A recovery from a backup changes the label, and the leader's plan follows.
  await patch("persistentvolumes/v", { metadata: { labels: { [boardLabel]: "b" } } });
  const followed: CopyPlan = { ...first, source: "b", epoch: 2, former: [{ board: "a", epoch: 2, fate: "aside" }] };
  await patch("persistentvolumes/v", { metadata: { annotations: copyPlanOrder.entry(followed) } });
  for (const report of [
    { trash: [{ id: "0000000b", name: "v", reason: "deleted", keepMs: 1 }] },
    { begun: [{ volume: "v", id: "0000000b" }] },
    { begun: [{ volume: "v", id: "0000000c", problem: "it is gone" }] },
    { begun: [{ volume: "v", id: "empty-1" }] },
  ])
    await patch("nodes/b", { metadata: { annotations: { "bramble.io/volumes": JSON.stringify(report) } } });
  await patch("nodes/b/status", {
    status: buildSuccessorNode(node, { node: "b", labels: {}, replaces: true }, []).status,
  });
  await fleet.pass(5);
  expect((await fleet.read({ board: "b" })).entries.map(({ title }) => title)).toEqual([
    "The claim default/db was assigned to b, without its data on a",
    "The claim default/db got its data from the trash of b",
    "The claim default/db began empty on b",
    "b was replaced by a new board",
  ]);
});
