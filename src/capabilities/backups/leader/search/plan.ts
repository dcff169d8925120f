/** Decides which data a claim goes on with after a restore of the fleet (`docs/design/backups.md`). Pure. */

import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { isReservedFor } from "#api/rules/volumes/matching-volume.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import { boardLabel, holdAnnotation } from "#api/volume-names.ts";
import { readHold, searchOwner } from "#capabilities/volumes/contract/claim-holds.ts";
import { getCopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { readCopyReports } from "#capabilities/volumes/contract/copy-report.ts";
import {
  type DataInstance,
  listDataInstances,
  quoteCommandToUse,
} from "#capabilities/volumes/contract/data-instances.ts";
import { provisionedVolumeName } from "#capabilities/volumes/contract/local-volume.ts";
import { isAhead, mayReplace, parsePosition, supersedes } from "#capabilities/volumes/contract/position.ts";
import { hadDirectory } from "#capabilities/volumes/contract/volume-creation.ts";
import { beginWithAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import {
  firstWaits,
  hasSearchReason,
  isSearching,
  noNewerDataMessage,
  type SearchReason,
} from "../../contract/data-search.ts";
import { describeInstance, isNewerThanBackup } from "../../contract/newer-data.ts";
import { formatRestoreOptions, type RestoreRequest, readRestoreRequest } from "../../contract/restoring.ts";

export interface SearchFacts {
  /** A claim with the search's condition. */
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume | undefined;
  readonly nodes: readonly Node[];
  /** False while boards may still be connecting, or a connected one may not have reported all its directories. */
  readonly haveBoardsReported: boolean;
  /** The connected boards whose answer is overdue. */
  readonly lateBoards?: readonly string[];
  /** How long the claim has had this volume and this phase. */
  readonly unchangedMs: number;
}

/** The leader binds a claim to its volume at once, so one that waits this long needs a person. */
const bindingMsMax = 60_000;

export type SearchStep =
  | { readonly step: "wait" }
  | { readonly step: "setCondition"; readonly reason: SearchReason; readonly message: string }
  /** Gives the volume this stray or trashed directory, on its board. */
  | { readonly step: "adopt"; readonly instance: DataInstance }
  /** Gives the volume of a lost board another board, and lets the backup be restored there. */
  | { readonly step: "assign"; readonly board: string }
  /** Lets the pods start. If the volume lacks its data, the claim's other conditions say so. */
  | { readonly step: "release"; readonly warning?: string }
  | { readonly step: "removeCondition" };

export function planSearch(all: SearchFacts): SearchStep {
  const { claim, volume } = all;
  // A board's own claim takes nothing from another board, is given to none, and waits for none.
  const own = ownBoardOf(claim);
  const facts = own === undefined ? all : { ...all, nodes: all.nodes.filter(({ metadata }) => metadata.name === own) };
  const request = readRestoreRequest(claim);
  const hold = readHold(claim);
  // A person's restore has taken the hold over, and gives it back if it fails.
  if (hold?.owner !== undefined && hold.owner.id !== searchOwner.id) return { step: "wait" };
  // The claim is released, or a person has chosen its data.
  if (request?.unlessNewer === undefined && hold?.purpose?.type !== "search") return { step: "removeCondition" };
  // Until the claim is bound, the scheduler could place its pods away from its volume.
  if (volume !== undefined && claim.status.phase !== "Bound") return awaitBinding(facts, volume);
  if (volume?.metadata.annotations?.[beginWithAnnotation] !== undefined) return { step: "release" };
  const next = findWait(facts, request) ?? chooseData(facts, request);
  return hasSearchReason(claim, "NewestUnknown") ? keepAsking(facts, request, next) : next;
}

/** The person may adopt a directory as another claim, to look at it. That must not decide for the data that remains. */
function keepAsking(facts: SearchFacts, request: RestoreRequest | undefined, next: SearchStep): SearchStep {
  if (next.step === "wait" || (next.step === "setCondition" && next.reason !== "NoNewerData")) return next;
  if (next.step === "adopt") return askPerson(facts, request, next.instance);
  const message = `the fleet was restored, and could not tell which data of the claim is the newest, so no pod starts. ${describeGoingOn(facts, request)}`;
  return { step: "setCondition", reason: "NewestUnknown", message };
}

function awaitBinding(facts: SearchFacts, volume: PersistentVolume): SearchStep {
  if (facts.unchangedMs < bindingMsMax) return { step: "wait" };
  const message = `the fleet was restored, and no pod starts until the claim is bound to the volume ${volume.metadata.name}, but ${explainUnbound(facts, volume)}`;
  // The reason is the only record of an open question, which must still be asked once the claim is bound.
  const reason = hasSearchReason(facts.claim, "NewestUnknown") ? "NewestUnknown" : "ClaimNotBound";
  return { step: "setCondition", reason, message };
}

function explainUnbound(facts: SearchFacts, volume: PersistentVolume): string {
  const { uid, deletionTimestamp } = facts.claim.metadata;
  const { claimRef } = volume.spec;
  if (deletionTimestamp !== undefined) return "the claim is being deleted: delete the pods that use it";
  if (claimRef?.uid === uid)
    return "the leader cannot change the claim: correct the admission policy or webhook that refuses it, which the leader's log names";
  if (claimRef !== undefined && !isReservedFor(volume, facts.claim))
    return "that belongs to another claim now: delete this claim, and then create it again or restore it";
  const patch = JSON.stringify({ spec: { claimRef: { ...claimNameOf(facts), uid } } });
  return `that does not name the claim. To bind it: \`bramble patch pv ${volume.metadata.name} --type merge -p '${patch}'\``;
}

function findWait(facts: SearchFacts, request: RestoreRequest | undefined): SearchStep | undefined {
  const { claim, volume, nodes } = facts;
  if (!isSearching(claim)) return undefined;
  if (!facts.haveBoardsReported) return awaitReports(facts, request);
  if (!hasSearchReason(claim, "WaitingForKeptBoards", "KeptBoardAway", "ClaimNotBound")) return undefined;
  // Any board may have a lost board's claim. Another claim can have left its directory behind only for a copy.
  const keepers = (volume && getCopyPlan(volume)?.keepers) ?? [];
  const away = nodes
    .filter((node) => !isNodeReady(node))
    .map(({ metadata }) => metadata.name)
    .filter((board) => request !== undefined || keepers.includes(board));
  if (away.length === 0) return undefined;
  const boards = away.sort().join(", ");
  const message = `the fleet was restored, and ${boards} may have newer data of the claim, but has not returned: start it. ${describeGoingOn(facts, request)}`;
  return { step: "setCondition", reason: "KeptBoardAway", message };
}

/** Keeps the reason, which records whether kept boards are awaited, or a person. */
function awaitReports(facts: SearchFacts, request: RestoreRequest | undefined): SearchStep {
  const { claim, lateBoards = [] } = facts;
  const reason = firstWaits.find((each) => hasSearchReason(claim, each));
  if (reason === undefined || lateBoards.length === 0) return { step: "wait" };
  const message = `the fleet was restored, and ${lateBoards.join(", ")} is connected, but has not reported its data: see \`bramble doctor\` on it. ${describeGoingOn(facts, request)}`;
  return { step: "setCondition", reason, message };
}

function chooseData(facts: SearchFacts, request: RestoreRequest | undefined): SearchStep {
  const found = listFoundData(facts);
  const strays = found.filter(({ kind, isCopy }) => kind === "stray" && isCopy !== true);
  // Once the backup may be restored, the volume's own board compares it with a directory that is in its place.
  const own = isSearching(facts.claim) ? found.find(({ kind }) => kind === "volume") : undefined;
  if (own !== undefined) {
    const rivals = strays.filter(({ position }) => !supersedes(own.position, position));
    const newest = findNewest(rivals, rivals, ({ position }) => isAhead(position, own.position));
    if (newest !== undefined) return { step: "adopt", instance: newest };
    return rivals[0] === undefined ? { step: "release" } : askPerson(facts, request, rivals[0]);
  }
  if (request !== undefined) return chooseAgainstBackup(facts, request, found, strays);
  // A copy or the trash lacks the last changes. Only a person chooses them while the volume's board may have those.
  const { volume } = facts;
  const isCurrent = ({ position }: DataInstance) =>
    volume === undefined || mayReplace(position, volume.status.position);
  const newest = findNewest(strays, strays, isCurrent);
  if (newest === undefined && volume === undefined && strays[0] !== undefined)
    return askPerson(facts, request, strays[0]);
  return newest === undefined ? { step: "release" } : { step: "adopt", instance: newest };
}

function chooseAgainstBackup(
  facts: SearchFacts,
  request: RestoreRequest,
  found: readonly DataInstance[],
  strays: readonly DataInstance[],
): SearchStep {
  const saved = parsePosition(request.unlessNewer?.position ?? "");
  const isUnrelated = ({ position }: DataInstance) => position?.lineage !== saved?.lineage;
  const isGivenUp = (each: DataInstance) => each.board === request.unlessNewer?.replacedOn && isUnrelated(each);
  const left = found
    .filter((each) => each.kind !== "volume" && !isGivenUp(each) && isNewerThanBackup(each, saved) !== "no")
    .sort((one, other) => Number(isUnrelated(one)) - Number(isUnrelated(other)));
  const rivals = strays.filter((stray) => left.includes(stray));
  const newest = findNewest(left, rivals, (each) => isNewerThanBackup(each, saved) === "yes");
  if (newest !== undefined && newest.kind !== "copy") return { step: "adopt", instance: newest };
  // Data in the trash was given up, so it holds nothing back unless it is known to be newer.
  const best = left.find(({ kind }) => kind !== "trash");
  // A former volume of unknown order is more likely to have the last changes than a copy.
  const rival = best?.isCopy ? rivals.find(({ position }) => !supersedes(best.position, position)) : undefined;
  const doubtful = newest ?? rival ?? best;
  if (doubtful?.kind === "copy") {
    const use = quoteCommandToUse(doubtful, claimNameOf(facts));
    const verb = newest === undefined ? "may be" : "is";
    const warning = `${describeInstance(doubtful)} ${verb} newer than the backup. To use it: ${use}. ${describeGoingOn(facts, request)}`;
    return { step: "release", warning };
  }
  if (doubtful !== undefined) return askPerson(facts, request, doubtful);
  const keeper = findKeeperForLostVolume(facts);
  if (keeper !== undefined) return { step: "assign", board: keeper };
  return { step: "setCondition", reason: "NoNewerData", message: noNewerDataMessage };
}

/** Finds the first candidate that is good, and that may replace all rivals. */
function findNewest(
  candidates: readonly DataInstance[],
  rivals: readonly DataInstance[],
  isGood: (candidate: DataInstance) => boolean,
): DataInstance | undefined {
  return candidates.find(
    (one) => isGood(one) && rivals.every((other) => other === one || supersedes(one.position, other.position)),
  );
}

/** Lists the claim's data, best first. Leaves out the reports of offline boards, which are as old as the state. */
function listFoundData(facts: SearchFacts): DataInstance[] {
  const { claim, volume, nodes } = facts;
  const volumeName = volume?.metadata.name ?? provisionedVolumeName(claim);
  const volumes = volume !== undefined && hadDirectory(volume) ? [volume] : [];
  const isDamaged = ({ kind, isCopy, board }: DataInstance) =>
    (kind === "copy" || isCopy === true) &&
    nodes.some(
      (node) => node.metadata.name === board && readCopyReports(node).get(volumeName)?.copy?.damage !== undefined,
    );
  // A claim that had no data in the state can only have a volume of its uid. Data under its name is an earlier claim's.
  const isNew = volume === undefined && readRestoreRequest(claim) === undefined;
  return listDataInstances({ claim: claimNameOf(facts), isNew, volumeName, volumes, nodes }).filter(
    (instance) => instance.isOnline && !isDamaged(instance),
  );
}

function findKeeperForLostVolume({ volume, nodes }: SearchFacts): string | undefined {
  if (volume === undefined || hasNode(nodes, volume)) return undefined;
  const connected = nodes.filter(isNodeReady).map(({ metadata }) => metadata.name);
  return getCopyPlan(volume)?.keepers.find((keeper) => connected.includes(keeper)) ?? connected.sort()[0];
}

function hasNode(nodes: readonly Node[], { metadata: { labels } }: PersistentVolume): boolean {
  return nodes.some(({ metadata }) => metadata.name === labels?.[boardLabel]);
}

/** Data that does not stem from the known data is named last, because it may be no more than an empty start. */
function askPerson(facts: SearchFacts, request: RestoreRequest | undefined, instance: DataInstance): SearchStep {
  const use = quoteCommandToUse(instance, claimNameOf(facts));
  const goOn = describeGoingOn(facts, request);
  const known = parsePosition(request?.unlessNewer?.position ?? "") ?? facts.volume?.status.position;
  const isUnrelated = known && instance.position && instance.position.lineage !== known.lineage;
  const message = isUnrelated
    ? `the fleet was restored, and ${describeInstance(instance)} has other data under the claim's name, which began anew, so no pod starts. ${goOn}. That keeps the other data. To use that instead: ${use}`
    : `the fleet was restored, and cannot tell whether ${describeInstance(instance)} has the claim's newest data, so no pod starts. To use it: ${use}. ${goOn}`;
  return { step: "setCondition", reason: "NewestUnknown", message };
}

function describeGoingOn(facts: SearchFacts, request: RestoreRequest | undefined): string {
  const { volume } = facts;
  const { name, namespace } = claimNameOf(facts);
  const present = volume === undefined ? "an empty volume" : `the volume on ${volume.metadata.labels?.[boardLabel]}`;
  if (request === undefined)
    return `To go on with ${present}: \`bramble annotate pvc ${name} -n ${namespace} ${holdAnnotation}-\``;
  const board = findKeeperForLostVolume(facts);
  const to = board === undefined ? "" : ` --to ${board}`;
  return `To go on with the backup: \`bramble backup restore claim ${name} -n ${namespace} ${formatRestoreOptions(request)}${to}\``;
}

function claimNameOf({ claim: { metadata } }: SearchFacts) {
  return { namespace: metadata.namespace ?? "", name: metadata.name };
}
