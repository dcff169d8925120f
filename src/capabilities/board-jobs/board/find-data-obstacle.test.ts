import { expect, it } from "vitest";
import { viewSlice } from "#agent/slice/slice-view.ts";
import { podSchema } from "#api/kinds/pod.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import { findDataObstacle } from "./find-data-obstacle.ts";

const claimRef = { namespace: "shop", name: "data.b1" };
const deleted = { deletionTimestamp: "2027-01-01T00:00:00Z" };
const held = { annotations: { "bramble.io/copying": "a restore" } };
const pod = podSchema.parse({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name: "tidy-1", namespace: "ops" },
  spec: {
    nodeName: "b1",
    containers: [{ name: "run", image: "tidy" }],
    volumes: [{ name: "data", hostPath: { path: "/var/lib/bramble-compose/shop/data" } }],
  },
});

function toObject(kind: string, metadata: { name: string }, spec: object): SliceObject {
  return { apiVersion: "v1", kind, metadata: { ...metadata, resourceVersion: "1" }, spec };
}

it.each([
  [{}, {}, undefined],
  [held, {}, "the claim data.b1 is held (a restore)"],
  [deleted, {}, "its claim is being deleted"],
  [undefined, deleted, "its claim is being deleted"],
])("a run on the folder that a claim with %j and a volume with %j have taken over: %s", (claim, volume, expected) => {
  const objects = [
    toObject("PersistentVolume", { name: "pvc-1", ...volume }, { claimRef, local: { path: "pvc-1" } }),
    ...(claim ? [toObject("PersistentVolumeClaim", { ...claimRef, ...claim }, { volumeName: "pvc-1" })] : []),
  ];
  const slice = viewSlice(new Map(objects.map((each) => [sliceKey(each), each])), "b1", expect.unreachable);
  expect(findDataObstacle(pod, slice)?.message).toBe(expected);
});
