/** Decides the next step for a claim or volume. Each is one write, so a new leader can continue after any. */

import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { dataSourceOf } from "#api/rules/volumes/data-source.ts";
import { isTiedByUse, listUsedBoards } from "#api/rules/volumes/host-path-boards.ts";
import { diskBytes, findBestVolume, isReservedFor, storageBytes } from "#api/rules/volumes/matching-volume.ts";
import { perBoardVolumeOf } from "#api/rules/volumes/per-board-claims.ts";
import { boardsWithData, reclaimActionOf } from "#api/rules/volumes/reclaiming.ts";
import { missingStorageClassMessage, storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import {
  boardLabel,
  localProvisioner,
  localVolumeFinalizer,
  selectedNodeAnnotation,
  usedOnAnnotation,
} from "#api/volume-names.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  explainUnknownFolders,
  formerFolderOfNamespace,
  hasFormerFolders,
} from "#migrations/contract/former-folders.ts";
import { buildLocalVolume, findStorageClassProblem } from "../../contract/local-volume.ts";
import { createdAnnotation } from "../../contract/volume-names.ts";
import { claimMetadataAnnotation, serializeClaimMetadata } from "../../contract/volume-origin.ts";
import { claimProtectionFinalizer, defaultClassAnnotation, volumeProtectionFinalizer } from "./names.ts";

export type ClaimStep =
  | { readonly step: "none" }
  /** The claim waits for a user or a pod. `reason` and `message` explain why. */
  | { readonly step: "explain"; readonly reason: string; readonly message: string; readonly type: "Normal" | "Warning" }
  | { readonly step: "protect" }
  | { readonly step: "unprotect" }
  /** Writes the labels and annotations of a deleted claim into its volume. */
  | { readonly step: "noteClaim"; readonly volume: PersistentVolume; readonly text: string | undefined }
  | { readonly step: "createVolume"; readonly volume: PersistentVolume }
  /** Writes the claim's name into the volume. */
  | { readonly step: "reserveVolume"; readonly volume: PersistentVolume }
  /** Gives the volume the size that the claim asks for. */
  | { readonly step: "growVolume"; readonly volume: PersistentVolume }
  /** Writes the volume's name into the claim. */
  | { readonly step: "bindClaim"; readonly volume: PersistentVolume }
  | { readonly step: "setStatus"; readonly status: PersistentVolumeClaim["status"] };

export interface ClaimSnapshot {
  readonly claim: PersistentVolumeClaim;
  /** All pods of the namespace that use the claim. */
  readonly pods: readonly Pod[];
  readonly volumes: ReadonlyMap<string, PersistentVolume>;
  readonly classes: readonly StorageClass[];
  /** For a clone, the original claim. */
  readonly source?: PersistentVolumeClaim | undefined;
  readonly nodes: ReadonlyMap<string, Node>;
  /** Whether a backup has the claim's data from the folder that it takes over. */
  readonly hasSavedFolder?: () => boolean;
}

export function planClaim(snapshot: ClaimSnapshot): ClaimStep {
  const { claim, pods } = snapshot;
  const isProtected = claim.metadata.finalizers?.includes(claimProtectionFinalizer) === true;
  if (claim.metadata.deletionTimestamp !== undefined) {
    // A pod without a board waits for the next claim of this name, so it must not hold this one.
    const inUse = pods.some((pod) => pod.spec.nodeName !== undefined && !isPodFinished(pod));
    return isProtected && !inUse ? planClaimDeletion(snapshot) : { step: "none" };
  }
  if (!isProtected) return { step: "protect" };
  return claim.status.phase === "Bound" || claim.spec.volumeName !== undefined
    ? planVolumeBinding(snapshot, claim.spec.volumeName ?? "")
    : planUnboundClaim(snapshot);
}

/** Saves a deleted claim's metadata in its volume, so that it can be recreated, and then removes the finalizer. */
function planClaimDeletion({ claim, volumes }: ClaimSnapshot): ClaimStep {
  const volume = volumeOfClaim(claim, (name) => volumes.get(name));
  const text = serializeClaimMetadata(claim, volume);
  const { labels, annotations } = volume?.metadata ?? {};
  if (volume === undefined || labels?.[boardLabel] === undefined || text === annotations?.[claimMetadataAnnotation])
    return { step: "unprotect" };
  return { step: "noteClaim", volume, text };
}

function planVolumeBinding({ claim, volumes, nodes }: ClaimSnapshot, volumeName: string): ClaimStep {
  const volume = volumes.get(volumeName);
  if (volume === undefined) {
    if (claim.status.phase !== "Bound") return planPhaseChange(claim, "Pending");
    return planPhaseChange(claim, "Lost");
  }
  if (volume.spec.claimRef === undefined) {
    const wrong = findVolumeMismatch(volume, claim);
    if (wrong !== undefined)
      return warningStep("VolumeMismatch", `Cannot bind to requested volume "${volumeName}": ${wrong}`);
  }
  if (volume.spec.claimRef?.uid !== claim.metadata.uid) {
    if (isReservedFor(volume, claim) || volume.spec.claimRef === undefined) return { step: "reserveVolume", volume };
    return claim.status.phase === "Bound" ? planPhaseChange(claim, "Lost") : planPhaseChange(claim, "Pending");
  }
  const { accessModes, capacity } = volume.spec;
  if (claim.status.phase === "Bound") {
    const requested = claim.spec.resources.requests;
    const isOurs = volume.metadata.finalizers?.includes(localVolumeFinalizer) === true;
    // Expansion needs no permission check here: a claim can request more only if its StorageClass allows that.
    if (isOurs && storageBytes(requested) > storageBytes(capacity))
      return warnIfLargerThanDisk(storageBytes(requested), volume, nodes) ?? { step: "growVolume", volume };
    if (!isOurs || sameJson(claim.status.capacity, capacity)) return { step: "none" };
    return { step: "setStatus", status: { ...claim.status, ...(capacity && { capacity }) } };
  }
  const { conditions } = claim.status;
  const status = {
    phase: "Bound" as const,
    ...(accessModes && { accessModes }),
    ...(capacity && { capacity }),
    ...(conditions && { conditions }),
  };
  return { step: "setStatus", status };
}

/** Warns if the claim is larger than the board's data disk. Other disks have an unknown size, and are not checked. */
function warnIfLargerThanDisk(
  bytes: number,
  volume: PersistentVolume,
  nodes: ClaimSnapshot["nodes"],
): ClaimStep | undefined {
  const node = nodes.get(volume.metadata.labels?.[boardLabel] ?? "");
  if (node === undefined || volume.spec.local?.path.startsWith("/") === true || bytes <= diskBytes(node))
    return undefined;
  const message = `the disk of node ${node.metadata.name} is smaller than the claim: ask for less, or move the claim to another node`;
  return warningStep("VolumeResizeFailed", message);
}

function planUnboundClaim(snapshot: ClaimSnapshot): ClaimStep {
  const { claim, pods, volumes, nodes, classes } = snapshot;
  const mine = Array.from(volumes.values()).find((volume) => volume.spec.claimRef?.uid === claim.metadata.uid);
  if (mine !== undefined) return { step: "bindClaim", volume: mine };

  const className = claim.spec.storageClassName ?? defaultClassName(classes);
  const storageClass = storageClassNamed(className ?? "", classes);
  const consumer = pods.find((pod) => pod.spec.nodeName !== undefined && !isPodFinished(pod));
  const node = nodes.get(consumer?.spec.nodeName ?? claim.metadata.annotations?.[selectedNodeAnnotation] ?? "");
  const waits = storageClass?.volumeBindingMode === "WaitForFirstConsumer";
  const { namespace = "" } = claim.metadata;
  const isPerBoard = perBoardVolumeOf(claim) !== undefined;
  const mayHaveFolder = isPerBoard && node && hasFormerFolders(node, namespace);
  if ((!waits || node !== undefined) && mayHaveFolder === false) {
    const volume = findBestVolume(claim, className ?? "", volumes.values(), node);
    if (volume !== undefined) return { step: "reserveVolume", volume };
  }
  if (claim.status.phase !== "Pending") return planPhaseChange(claim, "Pending");
  if (storageClass === undefined) return explainMissingClass(className);
  if (storageClass.provisioner !== localProvisioner) {
    return warningStep(
      "ProvisioningFailed",
      `no existing volume fits, and this fleet has no provisioner "${storageClass.provisioner}": create a volume or choose another storage class`,
    );
  }
  if (!waits) {
    return warningStep(
      "ProvisioningFailed",
      `storage class "${storageClass.metadata.name}" binds immediately, but a local volume needs its pod's board: set volumeBindingMode: WaitForFirstConsumer`,
    );
  }
  if (node === undefined) {
    const message = "waiting for first consumer to be created before binding";
    return { step: "explain", type: "Normal", reason: "WaitForFirstConsumer", message };
  }
  if (mayHaveFolder === undefined) return warningStep("ProvisioningFailed", explainUnknownFolders(node));
  if (claim.spec.volumeMode === "Block") {
    return warningStep(
      "ProvisioningFailed",
      `storage class "${storageClass.metadata.name}" creates directories, and the claim has volumeMode Block: create a PersistentVolume of the type local that names a block device`,
    );
  }
  const mistake = findStorageClassProblem(storageClass);
  if (mistake !== undefined) return warningStep("ProvisioningFailed", mistake);
  const origin = findCloneSource(snapshot, node.metadata.name);
  if ("step" in origin) return origin;
  // The board takes a folder over by a rename, which works only beside it.
  const disk = mayHaveFolder ? formerFolderOfNamespace(namespace) : undefined;
  const volume = buildLocalVolume(claim, storageClass, node.metadata.name, origin.cloneOf, disk);
  // A new card lacks the folder, so its data is missing, and the pod must not begin empty.
  const isLost = isPerBoard && !mayHaveFolder && snapshot.hasSavedFolder?.() === true;
  const annotations = { ...volume.metadata.annotations, ...(isLost && { [createdAnnotation]: "true" }) };
  return { step: "createVolume", volume: { ...volume, metadata: { ...volume.metadata, annotations } } };
}

/** The volume that the claim is cloned from, or why there is none yet. */
function findCloneSource(
  { claim, source, volumes }: ClaimSnapshot,
  board: string,
): ClaimStep | { readonly cloneOf: string | undefined } {
  const wanted = dataSourceOf(claim.spec, claim.metadata.namespace);
  if (wanted === undefined) return { cloneOf: undefined };
  const failed = (message: string) => warningStep("ProvisioningFailed", message);
  if ("refusal" in wanted) return failed(wanted.refusal);
  const name = `persistentvolumeclaim "${wanted.claim}"`;
  if (source === undefined) return failed(`${name}, the claim's data source, was not found`);
  const volume = volumeOfClaim(source, (named) => volumes.get(named));
  if (volume === undefined) return failed(`${name}, the claim's data source, is not bound yet`);
  const { labels, finalizers } = volume.metadata;
  if (finalizers?.includes(localVolumeFinalizer) !== true)
    return failed(`${name} has a volume that was created by hand: copy its data yourself`);
  if (labels?.[boardLabel] !== board)
    return failed(`the data of ${name} is on the board ${labels?.[boardLabel]}, and the pod is on ${board}`);
  const size = storageBytes(volume.spec.capacity);
  return storageBytes(claim.spec.resources.requests) < size
    ? failed(`the claim must ask for at least as much storage as ${name} has`)
    : { cloneOf: volume.metadata.name };
}

/** The newest default StorageClass, as in Kubernetes. */
function defaultClassName(classes: readonly StorageClass[]): string | undefined {
  const defaults = classes.filter(({ metadata }) => metadata.annotations?.[defaultClassAnnotation] === "true");
  defaults.sort((a, b) => ((a.metadata.creationTimestamp ?? "") < (b.metadata.creationTimestamp ?? "") ? 1 : -1));
  return defaults[0]?.metadata.name;
}

function explainMissingClass(className: string | undefined): ClaimStep {
  if (className !== undefined && className !== "") {
    return warningStep("ProvisioningFailed", missingStorageClassMessage(className));
  }
  const message = "no persistent volumes available for this claim and no storage class is set";
  return { step: "explain", type: "Normal", reason: "FailedBinding", message };
}

function warningStep(reason: string, message: string): ClaimStep {
  return { step: "explain", type: "Warning", reason, message };
}

function planPhaseChange(claim: PersistentVolumeClaim, phase: "Pending" | "Lost"): ClaimStep {
  return claim.status.phase === phase ? { step: "none" } : { step: "setStatus", status: { ...claim.status, phase } };
}

export type VolumeStep =
  | { readonly step: "none" }
  | { readonly step: "setPhase"; readonly phase: "Available" | "Bound" | "Released" }
  | { readonly step: "delete" }
  /** Records which boards have data of the claim. */
  | { readonly step: "noteBoards"; readonly boards: readonly string[] }
  /** The boards have removed the data of the claim, so the volume can serve another. */
  | { readonly step: "makeAvailable" }
  | { readonly step: "explain"; readonly reason: string; readonly message: string }
  | { readonly step: "addFinalizer"; readonly finalizer: string }
  /** Removes a finalizer: nothing needs the volume, or its board was deleted and cannot remove the directory. */
  | { readonly step: "removeFinalizer"; readonly finalizer: string };

export interface VolumeFilesContext {
  readonly nodes: ReadonlyMap<string, Node>;
  /** The pods that use the claim of the volume. */
  readonly pods: readonly Pod[];
}

const nowhere: VolumeFilesContext = { nodes: new Map(), pods: [] };

/** Decides a volume's next step. `claim` is the claim in its `claimRef`, if that exists with the same uid. */
export function planVolume(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
  boardExists: boolean,
  context = nowhere,
): VolumeStep {
  const { claimRef } = volume.spec;
  const phase =
    claimRef === undefined || claimRef.uid === undefined ? "Available" : claim === undefined ? "Released" : "Bound";
  // The record comes before the phase: a volume that is bound without one is not tied to any board.
  if (phase === "Bound" && volume.status.phase !== phase && isTiedByUse(volume) && boardsWithData(volume) === undefined)
    return { step: "noteBoards", boards: [] };
  if (volume.status.phase !== phase) return { step: "setPhase", phase };
  const isLocal = volume.metadata.finalizers?.includes(localVolumeFinalizer) === true;
  const isProtected = volume.metadata.finalizers?.includes(volumeProtectionFinalizer) === true;
  if (volume.metadata.deletionTimestamp !== undefined) {
    if (isProtected && phase !== "Bound") return { step: "removeFinalizer", finalizer: volumeProtectionFinalizer };
    return isLocal && phase !== "Bound" && !boardExists
      ? { step: "removeFinalizer", finalizer: localVolumeFinalizer }
      : { step: "none" };
  }
  if (phase === "Bound" && !isLocal && !isProtected)
    return { step: "addFinalizer", finalizer: volumeProtectionFinalizer };
  if (reclaimActionOf(volume) !== undefined) return planReclaim(volume, phase, context);
  if (phase === "Bound" && isTiedByUse(volume)) {
    const boards = listUsedBoards(volume, context.pods);
    if (boards.length > (boardsWithData(volume)?.length ?? 0)) return { step: "noteBoards", boards };
  }
  const reclaims = phase === "Released" && volume.spec.persistentVolumeReclaimPolicy === "Delete";
  return reclaims && isLocal ? { step: "delete" } : { step: "none" };
}

/**
 * Plans the next step of reclaiming a volume. Each board whose pods have used it removes its data in turn. These boards
 * are recorded while the claim exists, because its pods are gone afterwards.
 */
function planReclaim(volume: PersistentVolume, phase: string, { nodes, pods }: VolumeFilesContext): VolumeStep {
  const known = boardsWithData(volume);
  if (phase === "Bound") {
    const boards = [...new Set([...(known ?? []), ...pods.flatMap(({ spec }) => spec.nodeName ?? [])])].sort();
    return known === undefined || boards.length > known.length ? { step: "noteBoards", boards } : { step: "none" };
  }
  if (phase !== "Released") return { step: "none" };
  // Without a record, it is unknown which boards have the claim's data, so it is kept.
  if (known === undefined) {
    return {
      step: "explain",
      reason: "VolumeFailedRecycle",
      message: `the data of the last claim is kept, because no board is recorded as having it: to remove it, set the annotation ${usedOnAnnotation} to the name of the board`,
    };
  }
  // Waits only for boards that still exist, because a deleted board's data is gone with it.
  if (known.some((board) => nodes.has(board))) return { step: "none" };
  return reclaimActionOf(volume) === "remove" ? { step: "delete" } : { step: "makeAvailable" };
}

/**
 * Why a free volume cannot serve the claim that names it, in Kubernetes' words. A claim without a class accepts any
 * class.
 */
function findVolumeMismatch({ spec }: PersistentVolume, { spec: request }: PersistentVolumeClaim): string | undefined {
  if (storageBytes(spec.capacity) < storageBytes(request.resources.requests)) return "requested PV is too small";
  if (request.storageClassName !== undefined && request.storageClassName !== (spec.storageClassName ?? ""))
    return "storageClassName does not match";
  if (spec.volumeMode !== request.volumeMode) return "incompatible volumeMode";
  const isServed = (request.accessModes ?? []).every((mode) => spec.accessModes?.includes(mode));
  return isServed ? undefined : "incompatible accessMode";
}
