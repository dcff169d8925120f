/** Reads the facts about a volume's copies from the fleet's objects. Pure. */

import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { StorageClass } from "#api/kinds/storage/storage-class.ts";
import { isMoveUnderWay } from "#api/kinds/volume-move.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import type { ClaimTies } from "#api/rules/applications/claim-ties.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { boardLabel } from "#api/volume-names.ts";
import { findNeededClaimNames } from "../../contract/claim-groups.ts";
import { type HoldReason, holdReasons, readHold } from "../../contract/claim-holds.ts";
import { getCopyPlan } from "../../contract/copy-plan.ts";
import { hasUnreadableReport, readCopyReports } from "../../contract/copy-report.ts";
import { effectiveCopySettings } from "../../contract/copy-settings.ts";
import { listDataInstances } from "../../contract/data-instances.ts";
import { findAsideClaims } from "../../contract/lost-data.ts";
import { canRunPodsOn, isMetered, rankSuitableBoards } from "../../contract/suited-boards.ts";
import type { StandbyRoles } from "../../contract/volume-additions.ts";
import {
  moveToAnnotation,
  moveWithAnnotation,
  promoteDamagedAnnotation,
  promoteToAnnotation,
} from "../../contract/volume-names.ts";
import { volumeReportOf } from "../../contract/volume-report.ts";
import type { CopyBoard, CopyFacts } from "./facts.ts";
import { isCopiedWithApplication } from "./group.ts";

export interface FleetObjects {
  /** All Nodes, sorted by name so that every leader chooses the same boards. */
  readonly nodes: readonly Node[];
  readonly volumes: readonly PersistentVolume[];
  readonly classes: readonly StorageClass[];
  readonly ties: ClaimTies;
  readonly awayMs: ReadonlyMap<string, number>;
  claim(namespace: string, name: string): PersistentVolumeClaim | undefined;
  /** Returns undefined if the pod has no standby. */
  standby(pod: Pod): StandbyRoles | undefined;
  /** The time since the leader first saw the current round of the volume's plan (see `CopyFacts.roundMs`). */
  roundMs(volume: PersistentVolume): number;
}

export interface ClaimedVolume {
  readonly volume: PersistentVolume;
  readonly claim: PersistentVolumeClaim | undefined;
  /** The pods of the claim's namespace that may still write to their volumes. */
  readonly pods: readonly Pod[];
}

/** Whether the pod may still write. A force-deleted pod does not count, even if a finalizer keeps it. */
export function mayWrite(pod: Pod): boolean {
  return !isPodFinished(pod) && pod.metadata.deletionGracePeriodSeconds !== 0;
}

export function gatherCopyFacts(claimed: ClaimedVolume, fleet: FleetObjects): CopyFacts {
  const own = gatherVolumeFacts(claimed, fleet);
  const namespace = claimed.claim?.metadata.namespace;
  if (namespace === undefined) return own;
  const { pods } = claimed;
  const volumes = new Map(fleet.volumes.map((volume) => [volume.metadata.name, volume]));
  const volumeOf = (name: string) => volumeOfClaim(fleet.claim(namespace, name), (named) => volumes.get(named));
  const gathered = new Map([[own.claim, own]]);
  const gather = (name: string): readonly CopyFacts[] => {
    const volume = volumeOf(name);
    if (volume?.metadata.labels?.[boardLabel] === undefined) return [];
    const facts = gathered.get(name) ?? gatherVolumeFacts({ volume, claim: fleet.claim(namespace, name), pods }, fleet);
    gathered.set(name, facts);
    return [facts];
  };
  const withSiblings = (facts: CopyFacts): CopyFacts => {
    const names = findNeededClaimNames({ namespace, name: facts.claim }, pods, fleet.ties, volumeOf);
    return { ...facts, siblings: names.flatMap(gather) };
  };
  const whole = withSiblings(own);
  const application = fleet.ties.ofOneMoment({ namespace, name: own.claim });
  const hasTakenOwnAlong = (name: string) => {
    const volume = volumeOf(name);
    return volume !== undefined && getCopyPlan(volume)?.takeover?.along?.includes(own.claim) === true;
  };
  // The claims that change their board with this one. Their pods stop one by one, and then no longer show the group.
  const changing = [
    ...(own.moveWith ?? []),
    ...(own.plan?.takeover?.along ?? []),
    ...application.filter(hasTakenOwnAlong),
  ];
  const beside = application.filter((name) => volumeOf(name)?.metadata.labels?.[boardLabel] === own.board);
  const companions = [...new Set([...changing, ...(isCopiedWithApplication(whole) ? beside : [])])]
    .filter((name) => ![own, ...whole.siblings].some(({ claim }) => claim === name))
    .sort()
    .flatMap(gather)
    .map(withSiblings)
    .filter((companion) => changing.includes(companion.claim) || isCopiedWithApplication(companion));
  return { ...whole, companions };
}

function gatherVolumeFacts({ volume, claim, pods: neighbours }: ClaimedVolume, fleet: FleetObjects): CopyFacts {
  const pods = neighbours.filter((pod) => claimsOfPod(pod).some((used) => used.name === claim?.metadata.name));
  const { name, labels, annotations, deletionTimestamp } = volume.metadata;
  const storageClass = storageClassNamed(volume.spec.storageClassName ?? "", fleet.classes);
  const settings = effectiveCopySettings(volume, claim, fleet.classes);
  const areReplaced = pods.every((pod) => controllerOf(pod) !== undefined);
  const toCopyBoard = (node: Node): CopyBoard => ({
    awayMs: fleet.awayMs.get(node.metadata.name),
    isCordoned: node.spec.unschedulable === true,
    runsPods: areReplaced && canRunPodsOn(pods, node),
    report: readCopyReports(node).get(name),
    isUnreadable: hasUnreadableReport(node, name),
  });
  const { namespace = "", name: claimName = "" } = volume.spec.claimRef ?? {};
  const source = fleet.nodes.find(({ metadata }) => metadata.name === labels?.[boardLabel]);
  const reported = source && volumeReportOf(source)?.positions.find((entry) => entry.volume === name);
  return {
    volume: name,
    claim: claim?.metadata.name ?? "",
    board: labels?.[boardLabel] ?? "",
    plan: getCopyPlan(volume),
    settings,
    roundMs: fleet.roundMs(volume),
    isDeleted: deletionTimestamp !== undefined && volume.status.phase !== "Bound",
    isRetained: volume.spec.persistentVolumeReclaimPolicy === "Retain",
    asides: findAsideClaims(volume, fleet.volumes),
    instances: listDataInstances({ ...fleet, claim: { namespace, name: claimName }, volumeName: name }),
    isBehind: reported?.behind !== undefined,
    hold: claim === undefined ? findHoldWithoutClaim(volume) : readHold(claim),
    moveTo: annotations?.[moveToAnnotation],
    moveId: findMoveId(name, fleet.volumes),
    moveWith: annotations?.[moveWithAnnotation]?.split(","),
    promoteTo: annotations?.[promoteToAnnotation],
    promotesDamaged: annotations?.[promoteDamagedAnnotation],
    boards: new Map(fleet.nodes.map((node) => [node.metadata.name, toCopyBoard(node)])),
    suited: rankSuitableBoards({ ...fleet, volume, storageClass, pods })
      .filter((node) => !isMetered(node) || settings.boards.includes(node.metadata.name))
      .map(({ metadata }) => metadata.name),
    usedOn: pods.flatMap(({ spec }) => spec.nodeName ?? []),
    pods: pods.map(({ metadata }) => metadata.uid ?? ""),
    standbys: pods.flatMap((pod) => fleet.standby(pod) ?? []),
    siblings: [],
  };
}

/** Only one volume of a group has the move's status. */
function findMoveId(volume: string, volumes: readonly PersistentVolume[]): string | undefined {
  const moves = volumes.flatMap(({ status: { move } }) => (move !== undefined && isMoveUnderWay(move) ? move : []));
  return moves.find((move) => move.volumes.some(({ name }) => name === volume))?.id;
}

/** A volume without a claim has no pods to stop, so its move needs no annotation before the last pass. */
function findHoldWithoutClaim({ status: { move } }: PersistentVolume): HoldReason | undefined {
  const isClaimless = move?.volumes.every(({ claim }) => claim === undefined);
  return isClaimless && move?.phase === "Sending" ? holdReasons.move(move.to) : undefined;
}
