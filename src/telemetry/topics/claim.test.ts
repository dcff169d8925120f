import { expect, it } from "vitest";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { parseOrRefuse } from "#api/parse-object.ts";
import { makeVolume } from "#test/support/client/objects.ts";
import { claimTelemetry } from "./claim.ts";

const claim = (spec: object) =>
  parseOrRefuse(persistentVolumeClaimResource, {
    apiVersion: "v1",
    kind: "PersistentVolumeClaim",
    metadata: { name: "data", namespace: "shop" },
    spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "2Gi" } }, ...spec },
  });
const storageClass = (volumeBindingMode: string) =>
  parseOrRefuse(storageClassResource, {
    apiVersion: "storage.k8s.io/v1",
    kind: "StorageClass",
    metadata: { name: "local" },
    provisioner: "bramble.io/local",
    volumeBindingMode,
  });

it.each([
  [{ storageClassName: "local" }, storageClass("WaitForFirstConsumer"), "waits until the first pod that uses it"],
  [{ storageClassName: "local" }, storageClass("Immediate"), 'storage class "local" creates none'],
  [{ storageClassName: "fast" }, undefined, 'there is no storage class "fast"'],
  [{}, undefined, "the claim names no storage class"],
  [{ volumeName: "disk-1" }, undefined, 'there is no volume "disk-1"'],
])("a claim with %j says how much it asks for, and why it waits", (spec, ofClass, reason) => {
  const said = claimTelemetry(claim(spec), undefined, ofClass);
  expect(said).toMatchObject({ phase: "Pending", requestedBytes: 2 * 1024 ** 3 });
  expect(said.reason).toContain(reason);
});

it.each([
  ["shop", "b2"],
  ["other", undefined],
])("a claim shows the board of a volume only if that is its own: reserved for %s", (namespace, board) => {
  const volume = makeVolume("disk-1", {
    metadata: { labels: { "bramble.io/board": "b2" } },
    spec: { claimRef: { namespace, name: "data" } },
  });
  expect(claimTelemetry(claim({ volumeName: "disk-1" }), volume, undefined).node).toBe(board);
});
