import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { formatTime } from "#api/meta/time.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { ownValue } from "#lib/own-value.ts";
import type { ClaimTelemetry } from "#protocol/telemetry/workload-telemetry.ts";

/** Builds a claim's payload. `volume` and `storageClass` are the ones that the claim names, if they exist. */
export function claimTelemetry(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
  storageClass: StorageClass | undefined,
): ClaimTelemetry {
  const { metadata, spec, status } = claim;
  const capacity = status.capacity === undefined ? undefined : ownValue(status.capacity, "storage");
  const requested = ownValue(spec.resources.requests, "storage");
  const node = volumeOfClaim(claim, () => volume)?.metadata.labels?.[boardLabel];
  const phase = status.phase ?? "Pending";
  return {
    phase,
    ...(phase === "Pending" && { reason: pendingReason(claim, volume, storageClass) }),
    ...(spec.volumeName !== undefined && { volume: spec.volumeName }),
    ...(requested !== undefined && { requestedBytes: quantityValue(requested) }),
    ...(capacity !== undefined && { capacityBytes: quantityValue(capacity) }),
    ...(spec.storageClassName !== undefined && { storageClass: spec.storageClassName }),
    ...(node !== undefined && { node }),
    created: metadata.creationTimestamp ?? formatTime(0),
  };
}

function pendingReason(
  { spec: { volumeName, storageClassName = "" } }: PersistentVolumeClaim,
  volume: PersistentVolume | undefined,
  storageClass: StorageClass | undefined,
): string {
  if (volumeName !== undefined) {
    return volume === undefined ? `there is no volume "${volumeName}"` : `waits for volume "${volumeName}"`;
  }
  if (storageClassName === "") return "no volume matches, and the claim names no storage class that could create one";
  if (storageClass === undefined) return `there is no storage class "${storageClassName}"`;
  return storageClass.volumeBindingMode === "WaitForFirstConsumer"
    ? "waits until the first pod that uses it is scheduled"
    : `no volume matches, and storage class "${storageClassName}" creates none`;
}
