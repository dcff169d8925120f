/** Finds the best existing volume for a claim. */

import { ownValue } from "#lib/own-value.ts";
import type { Node } from "../../kinds/node.ts";
import type { PersistentVolume } from "../../kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../kinds/persistent-volume-claim.ts";
import { quantityValue } from "../../meta/quantity.ts";
import { matchesNodeSelector } from "../../rules/scheduling/node-selector.ts";
import { matchesLabelSelector } from "../../selectors/label-selector.ts";
import { dataSourceOf } from "./data-source.ts";

/** Whether the volume is reserved for the claim. */
export function isReservedFor(volume: PersistentVolume, claim: PersistentVolumeClaim): boolean {
  const { claimRef } = volume.spec;
  if (claimRef === undefined) return false;
  const { name, namespace, uid } = claim.metadata;
  return (
    claimRef.name === name && claimRef.namespace === namespace && (claimRef.uid === undefined || claimRef.uid === uid)
  );
}

/**
 * The smallest free volume that fits, reserved ones first. `node` is the node of the claim's pod, if it is known; the
 * volume must be usable there.
 */
export function findBestVolume(
  claim: PersistentVolumeClaim,
  className: string,
  volumes: Iterable<PersistentVolume>,
  node: Node | undefined,
): PersistentVolume | undefined {
  const fitting = Array.from(volumes).filter((volume) => fitsClaim(volume, claim, className, node));
  const reserved = fitting.find((volume) => isReservedFor(volume, claim));
  return reserved ?? fitting.sort(compareBySize)[0];
}

function fitsClaim(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim,
  className: string,
  node: Node | undefined,
): boolean {
  const { spec, metadata } = volume;
  if (metadata.deletionTimestamp !== undefined) return false;
  if (claim.spec.volumeName !== undefined && claim.spec.volumeName !== metadata.name) return false;
  if (spec.claimRef !== undefined && !isReservedFor(volume, claim)) return false;
  // A claim with a data source needs a new volume, because an existing one has different data.
  if (dataSourceOf(claim.spec, claim.metadata.namespace) !== undefined && !isReservedFor(volume, claim)) return false;
  if ((spec.storageClassName ?? "") !== className || spec.volumeMode !== claim.spec.volumeMode) return false;
  const modes = claim.spec.accessModes ?? [];
  if (!modes.every((mode) => spec.accessModes?.includes(mode))) return false;
  if (storageBytes(spec.capacity) < storageBytes(claim.spec.resources.requests)) return false;
  if (claim.spec.selector !== undefined && !matchesLabelSelector(claim.spec.selector, metadata.labels ?? {}))
    return false;
  const required = spec.nodeAffinity?.required;
  return required === undefined || node === undefined || matchesNodeSelector(required, node);
}

/** The size that a volume has, or that a claim asks for; 0 if it is missing. */
export function storageBytes(amounts: Readonly<Record<string, string>> | undefined): number {
  return quantityValue(ownValue(amounts, "storage") ?? "0");
}

/** The size of the disk with the node's own volumes; infinity if it is unknown. */
export function diskBytes({ status }: Node): number {
  return quantityValue(ownValue(status.capacity, "ephemeral-storage") ?? "0") || Number.POSITIVE_INFINITY;
}

function compareBySize(a: PersistentVolume, b: PersistentVolume): number {
  return storageBytes(a.spec.capacity) - storageBytes(b.spec.capacity) || (a.metadata.name < b.metadata.name ? -1 : 1);
}
