/** Reads the facts about a volume's copies from the fleet's objects. Pure. */

import type { Node } from "../../api/kinds/node.ts";
import type { PersistentVolume } from "../../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../api/kinds/persistent-volume-claim.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodFinished } from "../../api/kinds/pod-state.ts";
import type { StorageClass } from "../../api/kinds/storage/storage-class.ts";
import { controllerOf } from "../../api/meta/owner.ts";
import { claimsOfPod } from "../../api/pod-claims.ts";
import { copyPlanOf } from "../../api/rules/volumes/copy-plan.ts";
import { copyReportsOf, hasUnreadableReport } from "../../api/rules/volumes/copy-report.ts";
import { type CopySettings, copySettingsOf, noCopies } from "../../api/rules/volumes/copy-settings.ts";
import { asideClaimsOf } from "../../api/rules/volumes/lost-data.ts";
import { storageClassNamed } from "../../api/rules/volumes/storage-class-name.ts";
import { canRun, isMetered, suitedBoards } from "../../api/rules/volumes/suited-boards.ts";
import { volumeOfClaim } from "../../api/rules/volumes/volume-of-claim.ts";
import {
  boardLabel,
  copyingAnnotation,
  moveToAnnotation,
  promoteDamagedAnnotation,
  promoteToAnnotation,
} from "../../api/volume-names.ts";
import type { CopyBoard, CopyFacts, Sibling } from "./facts.ts";

export interface FleetObjects {
  /** By name, so that every leader chooses the same. */
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
  readonly classes: readonly StorageClass[];
  readonly awayMs: ReadonlyMap<string, number>;
  claim(namespace: string, name: string): PersistentVolumeClaim | undefined;
}

export interface ClaimedVolume {
  readonly volume: PersistentVolume;
  readonly claim: PersistentVolumeClaim | undefined;
  /** Those that name the claim, and for which `mayWrite` holds. */
  readonly pods: readonly Pod[];
  readonly roundMs: number;
}

/** A pod that was deleted by force may stay for a finalizer, but the fleet has given it up. */
export function mayWrite(pod: Pod): boolean {
  return !isPodFinished(pod) && pod.metadata.deletionGracePeriodSeconds !== 0;
}

export function gatherFacts({ volume, claim, pods, roundMs }: ClaimedVolume, fleet: FleetObjects): CopyFacts {
  const { name, labels, annotations, deletionTimestamp } = volume.metadata;
  const storageClass = storageClassNamed(volume.spec.storageClassName ?? "", fleet.classes);
  const settings = settingsOf(volume, claim, fleet.classes);
  const areReplaced = pods.every((pod) => controllerOf(pod) !== undefined);
  const boardOf = (node: Node): CopyBoard => ({
    awayMs: fleet.awayMs.get(node.metadata.name),
    isCordoned: node.spec.unschedulable === true,
    runsPods: areReplaced && canRun(pods, node),
    report: copyReportsOf(node).get(name),
    isUnreadable: hasUnreadableReport(node, name),
  });
  return {
    ...{ settings, roundMs, plan: copyPlanOf(volume), board: labels?.[boardLabel] ?? "" },
    isDeleted: deletionTimestamp !== undefined && volume.status.phase !== "Bound",
    isRetained: volume.spec.persistentVolumeReclaimPolicy === "Retain",
    asides: asideClaimsOf(volume, fleet.volumes),
    copying: claim?.metadata.annotations?.[copyingAnnotation],
    moveTo: annotations?.[moveToAnnotation],
    promoteTo: annotations?.[promoteToAnnotation],
    promotesDamaged: annotations?.[promoteDamagedAnnotation],
    boards: new Map(fleet.nodes.map((node) => [node.metadata.name, boardOf(node)])),
    suited: suitedBoards({ ...fleet, volume, storageClass, pods })
      .filter((node) => !isMetered(node) || settings.boards.includes(node.metadata.name))
      .map(({ metadata }) => metadata.name),
    usedOn: pods.flatMap(({ spec }) => spec.nodeName ?? []),
    siblings: [...new Set(pods.flatMap(claimsOfPod).flatMap((used) => (used.isEphemeral ? [] : used.name)))]
      .filter((other) => other !== claim?.metadata.name)
      .flatMap((other) => siblingOf(fleet.claim(claim?.metadata.namespace ?? "", other), fleet) ?? []),
  };
}

/**
 * A class that is missing may only be being replaced, so the plan's settings stand in for it. A volume without a claim
 * keeps the copies that it has, until it is deleted.
 */
export function settingsOf(
  volume: PersistentVolume,
  claim: PersistentVolumeClaim | undefined,
  classes: readonly StorageClass[],
): CopySettings {
  const { storageClassName = "", persistentVolumeReclaimPolicy } = volume.spec;
  const plan = copyPlanOf(volume);
  const { keepers, intervalMs, mayBeEmpty } = plan ?? { ...noCopies, keepers: [] };
  const present = { ...noCopies, intervalMs, mayBeEmpty, copies: keepers.length, boards: keepers };
  if (claim === undefined) return persistentVolumeReclaimPolicy === "Recycle" ? noCopies : present;
  const storageClass = storageClassNamed(storageClassName, classes);
  const isClassMissing = storageClass === undefined && storageClassName !== "";
  return copySettingsOf(claim, storageClass, isClassMissing ? { ...present, boards: [], ...plan?.asked } : noCopies);
}

function siblingOf(claim: PersistentVolumeClaim | undefined, fleet: FleetObjects): Sibling | undefined {
  const volume = volumeOfClaim(claim, (name) => fleet.volumes.find(({ metadata }) => metadata.name === name));
  const board = volume?.metadata.labels?.[boardLabel];
  if (claim === undefined || volume === undefined || board === undefined) return undefined;
  const { keepers = [], behind = [] } = copyPlanOf(volume) ?? {};
  const { promoteAfterMs } = settingsOf(volume, claim, fleet.classes);
  const follows = fleet.nodes
    .filter((node) => {
      const copy = copyReportsOf(node).get(volume.metadata.name)?.copy;
      return promoteAfterMs !== undefined && copy !== undefined && copy.damage === undefined;
    })
    .map(({ metadata }) => metadata.name)
    .filter((holder) => keepers.includes(holder) && !behind.includes(holder));
  return { board, keepers, follows };
}
