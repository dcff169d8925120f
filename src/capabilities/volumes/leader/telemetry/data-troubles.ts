/** Claims whose data is missing, behind, on several boards or out of space, and data that no volume names. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { MeasuredClaim } from "#telemetry/attention/plan.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import { copiedCondition } from "../../contract/copy-settings.ts";
import { formatCommandToUse, isDataBehind, listDataInstances } from "../../contract/data-instances.ts";
import { comparePositions } from "../../contract/position.ts";
import { findStrayDirectories } from "../../contract/stray-directories.ts";
import {
  asideOfAnnotation,
  dataMissingCondition,
  haltedCondition,
  splitCondition,
} from "../../contract/volume-names.ts";
import { directoryTitle, type LooseDirectory, volumeReportOf } from "../../contract/volume-report.ts";

export function findMissingDataTrouble(claim: PersistentVolumeClaim, nodes: readonly Node[]): Trouble | undefined {
  const { metadata, status } = claim;
  const { namespace = "", name } = metadata;
  const advice = findCondition(status.conditions, dataMissingCondition)?.message;
  const { reason } = findCondition(status.conditions, copiedCondition) ?? {};
  // `findCopyTrouble` already reports these reasons.
  if (advice === undefined || reason === "DataMissing" || reason === "BoardAway") return undefined;
  const about = { advice, namespace, kind: "PersistentVolumeClaim", name };
  const board = ownBoardOf(claim);
  // No pod waits for such a claim.
  if (board !== undefined && !nodes.some((node) => node.metadata.name === board))
    return {
      ...about,
      severity: "warning",
      title: `The claim ${namespace}/${name} belongs to a board that was removed`,
    };
  if (isDataBehind(claim))
    return {
      ...about,
      severity: "critical",
      title: `The volume of the claim ${namespace}/${name} may have older data`,
    };
  if (metadata.annotations?.[asideOfAnnotation] !== undefined)
    return { ...about, severity: "warning", title: `The data put aside in the claim ${namespace}/${name} is missing` };
  return { ...about, severity: "critical", title: `The data of the claim ${namespace}/${name} is missing` };
}

interface Fleet {
  readonly allClaims?: readonly PersistentVolumeClaim[] | undefined;
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
}

/** Adds the way to go on without an offline board, if the fleet has another board that could use its data. */
export function adviseOnLostBoard(offline: Trouble | undefined, board: string, fleet: Fleet): Trouble | undefined {
  if (offline === undefined || fleet.nodes.length < 2) return undefined;
  const own = fleet.allClaims?.filter((claim) => ownBoardOf(claim) === board).map(({ spec }) => spec.volumeName);
  const mayGoOn = ({ metadata, status }: PersistentVolume) =>
    metadata.labels?.[boardLabel] === board && status.phase === "Bound" && own?.includes(metadata.name) !== true;
  if (!fleet.volumes.some(mayGoOn)) return undefined;
  const command = `bramble volume promote --board ${board}`;
  const advice = `${offline.advice} If it is lost, \`${command}\` shows how its applications can go on elsewhere.`;
  return { ...offline, advice, command };
}

/**
 * Reports a board's stray directories as one problem. Skips copies, which the board reports as a fault, and directories in
 * use, which can be neither adopted nor discarded.
 */
export function findStrayDataTrouble(node: Node, fleet: Fleet): Trouble | undefined {
  const strays = findStrayDirectories(volumeReportOf(node), fleet.volumes).filter(
    ({ isCopy, isUsed }) => isCopy !== true && isUsed !== true,
  );
  const advised = strays.map((stray) => ({ stray, ...adviseOnStray(stray, fleet) }));
  const first = advised.find(({ isNewest }) => isNewest) ?? advised[0];
  if (first === undefined) return undefined;
  const board = node.metadata.name;
  const more = strays.length === 1 ? "" : `, and ${strays.length - 1} more`;
  const title = first.isNewest
    ? `${board} has newer data of ${directoryTitle(first.stray)} than its volume, in a directory that no volume names`
    : `${board} has a directory that no volume names: ${directoryTitle(first.stray)}`;
  return {
    severity: "warning",
    title: title + more,
    advice: first.advice,
    command: "bramble volume strays",
    node: board,
  };
}

function adviseOnStray({ id, name, origin }: LooseDirectory, fleet: Fleet): { advice: string; isNewest?: boolean } {
  const discard = `\`bramble volume discard ${id}\` moves it to the trash`;
  const isOfOrigin = ({ spec: { claimRef } }: PersistentVolume) =>
    origin !== undefined && claimRef?.namespace === origin.namespace && claimRef.name === origin.claim;
  const bound = fleet.volumes.filter(({ status }) => status.phase === "Bound");
  const volume = bound.find(({ metadata }) => metadata.name === name) ?? bound.find(isOfOrigin);
  if (volume === undefined)
    return { advice: `Its data is kept. \`bramble volume adopt ${id}\` gives it a claim, and ${discard}.` };
  const claim = { namespace: volume.spec.claimRef?.namespace ?? "", name: volume.spec.claimRef?.name ?? "" };
  const instances = listDataInstances({ ...fleet, claim, volumeName: volume.metadata.name });
  const own = instances.find((instance) => instance.id === id);
  if (own !== undefined && own === instances[0]) {
    const advice = `It is the newest data that is known. \`${formatCommandToUse(own, claim)}\` gives it to the claim, whose present data goes to the trash.`;
    return { advice, isNewest: true };
  }
  const order = comparePositions(own?.position, instances[0]?.position);
  const relation = {
    older: "has an older state of the claim's data, as far as its changes were counted",
    diverged: "has changes that the claim lacks, and the claim has gone on without them",
    other: "may have changes that the claim lacks",
  }[order === "older" || order === "diverged" ? order : "other"];
  const look = `bramble volume adopt ${id} --as ${claim.name.slice(0, 200)}-${id}`;
  return {
    advice: `It is kept, and ${relation}. \`${look}\` gives it a claim of its own; with --replace instead of --as, ${claim.name} continues with it. ${discard}.`,
  };
}

export function findSplitClaimTrouble({ metadata, status }: PersistentVolumeClaim): Trouble | undefined {
  const { namespace = "", name } = metadata;
  const { message: advice, lastTransitionTime: since } = findCondition(status.conditions, splitCondition) ?? {};
  if (advice === undefined) return undefined;
  const title = `The claim ${namespace}/${name} has data on several boards`;
  return { severity: "warning", title, advice, namespace, kind: "PersistentVolumeClaim", name, since };
}

export function findHaltedOperationTrouble({ metadata, status }: PersistentVolumeClaim): Trouble | undefined {
  const { namespace = "", name } = metadata;
  const { message: advice, lastTransitionTime: since } = findCondition(status.conditions, haltedCondition) ?? {};
  if (advice === undefined) return undefined;
  const title = `The restore of the claim ${namespace}/${name} has halted, and its pods wait`;
  return { severity: "critical", title, advice, namespace, kind: "PersistentVolumeClaim", name, since };
}

const fullShare = 0.9;
/** Lower than `fullShare`, so that the alarm does not flap for a claim at the threshold. */
const relievedShare = 0.85;
const freeBytesMin = 16 * 1024 * 1024;

/** Reports a claim that is full or nearly full. `lasts` is true if the previous check found this problem too. */
export function findFullClaimTrouble(claim: MeasuredClaim, lasts: boolean): Trouble | undefined {
  const { namespace, name, node, usedBytes, freeBytes, capacityBytes = Number.POSITIVE_INFINITY } = claim;
  const about = { namespace, kind: "PersistentVolumeClaim", name, ...(node !== undefined && { node }) };
  if (freeBytes < freeBytesMin) {
    const title = `The claim ${namespace}/${name} is full: its disk has no space left`;
    return { ...about, severity: "critical", title, advice: "Delete files, or move it with `bramble volume move`." };
  }
  if (usedBytes < capacityBytes * (lasts ? relievedShare : fullShare)) return undefined;
  return {
    ...about,
    severity: "warning",
    title: `The claim ${namespace}/${name} is ${usedBytes < capacityBytes ? "nearly full" : "full"}`,
    advice:
      "Delete files, or raise its request, which needs allowVolumeExpansion in its StorageClass; a Compose volume has the label bramble.io/size for that. Its size is not enforced, so it may fill the disk of its board.",
  };
}
