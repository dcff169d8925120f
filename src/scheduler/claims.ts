/** Finds the volumes of a pod's claims, or the reason why the pod must wait for them. */

import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { claimsOfPod, findClaimOwnerProblem, holdsClaim, listPerBoardClaims } from "#api/pod-claims.ts";
import { dataSourceOf } from "#api/rules/volumes/data-source.ts";
import { explainUnboundClaim, volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { holdAnnotation, selectedNodeAnnotation } from "#api/volume-names.ts";
import type { NewVolume } from "./candidate.ts";

export interface ClaimLookup {
  claim(namespace: string, name: string): PersistentVolumeClaim | undefined;
  volume(name: string): PersistentVolume | undefined;
  /** The volume whose `claimRef` has the claim's uid. It exists before the claim names it. */
  reservedVolume(claim: PersistentVolumeClaim): PersistentVolume | undefined;
  hasBoard(name: string): boolean;
  /** The class of a claim without a volume: the default class if it names none. */
  storageClass(name: string | undefined): StorageClass | undefined;
  /** Returns the scheduled pods that use the claim. */
  users(namespace: string, claim: string): readonly Pod[];
  /** Whether the claim is filled only after its pod has a board, so that scheduling must not wait for the data. */
  isFilledOnBoard?(claim: PersistentVolumeClaim): boolean;
}

export type ClaimsDecision =
  | {
      readonly kind: "volumes";
      readonly volumes: readonly PersistentVolume[];
      readonly newVolumes: readonly NewVolume[];
    }
  /** `isPassing`: the leader is about to create the claim. */
  | { readonly kind: "wait"; readonly message: string; readonly isPassing?: boolean };

/**
 * Finds the volumes of the pod's claims, or why the pod must wait. A `WaitForFirstConsumer` claim only restricts the
 * pod to boards where its volume is being created, or can be.
 */
export function resolvePodClaims(pod: Pod, lookup: ClaimLookup): ClaimsDecision {
  const volumes: PersistentVolume[] = [];
  const newVolumes: NewVolume[] = [];
  const namespace = pod.metadata.namespace ?? "";
  for (const podClaim of claimsOfPod(pod)) {
    const { name, isEphemeral } = podClaim;
    const claim = lookup.claim(namespace, name);
    if (
      (claim === undefined || claim.metadata.deletionTimestamp !== undefined) &&
      listPerBoardClaims(pod).includes(name)
    )
      return {
        kind: "wait",
        message: `waiting for the leader to create the persistentvolumeclaim "${name}".`,
        isPassing: true,
      };
    if (claim === undefined) {
      const message = isEphemeral
        ? `waiting for ephemeral volume controller to create the persistentvolumeclaim "${name}".`
        : `persistentvolumeclaim "${name}" not found.`;
      return { kind: "wait", message };
    }
    const why = whyClaimUnusable(pod, claim, lookup) ?? findClaimOwnerProblem(pod, podClaim, claim);
    if (why !== undefined) return { kind: "wait", message: `${why}.` };
    const { volumeName } = claim.spec;
    const storageClass = lookup.storageClass(claim.spec.storageClassName);
    const reserved = lookup.reservedVolume(claim);
    if (volumeName !== undefined) {
      const volume = lookup.volume(volumeName);
      if (volume === undefined) return { kind: "wait", message: `persistentvolume "${volumeName}" not found.` };
      if (volumeOfClaim(claim, () => volume) === undefined)
        return { kind: "wait", message: `${explainUnboundClaim(claim, volume)}.` };
      volumes.push(volume);
    } else if (reserved !== undefined) {
      volumes.push(reserved);
    } else if (storageClass?.volumeBindingMode === "WaitForFirstConsumer") {
      const origin = findSourceVolume(claim, lookup);
      if (typeof origin === "string") return { kind: "wait", message: `${origin}.` };
      // A clone is made on the board of its source volume.
      if (origin !== undefined) volumes.push(origin);
      newVolumes.push({ claim, storageClass, chosenBoards: listChosenBoards(claim, lookup) });
    } else {
      return { kind: "wait", message: "pod has unbound immediate PersistentVolumeClaims." };
    }
  }
  return { kind: "volumes", volumes, newVolumes };
}

/** Lists the boards of the claim's pods or, without any, the board that the claim names. The claims' controller does the same. */
function listChosenBoards({ metadata }: PersistentVolumeClaim, lookup: ClaimLookup): readonly string[] {
  const users = lookup.users(metadata.namespace ?? "", metadata.name).filter((user) => !isPodFinished(user));
  if (users.length > 0) return [...new Set(users.flatMap(({ spec }) => spec.nodeName ?? []))];
  const selected = metadata.annotations?.[selectedNodeAnnotation];
  return selected !== undefined && lookup.hasBoard(selected) ? [selected] : [];
}

/** Returns the volume that the claim is cloned from, or a message if the pod must wait for it. */
function findSourceVolume(
  { metadata, spec }: PersistentVolumeClaim,
  lookup: ClaimLookup,
): PersistentVolume | string | undefined {
  const source = dataSourceOf(spec, metadata.namespace);
  if (source === undefined) return undefined;
  if ("refusal" in source) return `persistentvolumeclaim "${metadata.name}" ${source.refusal}`;
  const volume = volumeOfClaim(lookup.claim(metadata.namespace ?? "", source.claim), (name) => lookup.volume(name));
  return volume ?? `persistentvolumeclaim "${metadata.name}" waits for its data source "${source.claim}" to be bound`;
}

function whyClaimUnusable(pod: Pod, claim: PersistentVolumeClaim, lookup: ClaimLookup): string | undefined {
  const { metadata, spec } = claim;
  const { name, namespace = "", deletionTimestamp, annotations } = metadata;
  if (deletionTimestamp !== undefined) return `persistentvolumeclaim "${name}" is being deleted`;
  const hold = annotations?.[holdAnnotation];
  // A claim that is filled on its pod's board must not block scheduling: the pod waits for the data on that board.
  const waitsOnBoard = spec.volumeName === undefined && lookup.isFilledOnBoard?.(claim) === true;
  if (hold !== undefined && !waitsOnBoard) return `persistentvolumeclaim "${name}" is being copied (${hold})`;
  if (spec.accessModes?.includes("ReadWriteOncePod") !== true || !holdsClaim(pod, name)) return undefined;
  const isTaken = lookup
    .users(namespace, name)
    .some((other) => other.metadata.uid !== pod.metadata.uid && !isPodFinished(other) && holdsClaim(other, name));
  return isTaken
    ? "node has pod using PersistentVolumeClaim with the same name and ReadWriteOncePod access mode"
    : undefined;
}
