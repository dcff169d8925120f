/** Computes a claim's condition: the maximum age of its copies, or their problem. Pure. */

import { formatTime } from "#api/meta/time.ts";
import { shortDuration } from "#api/printing.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import { type CopyPlan, describeWaitForStandby, staleAfterMs, unreadablePlanText } from "../../contract/copy-plan.ts";
import { unreadableReportText } from "../../contract/copy-report.ts";
import { copiesAnnotation, copyBoardsAnnotation, promoteAfterAnnotation } from "../../contract/copy-settings.ts";
import { describeRejoining, describeUse } from "../../contract/data-instances.ts";
import { describeRemedyWithoutCopy } from "../../contract/lost-data.ts";
import { dataMissingCondition } from "../../contract/volume-names.ts";
import { isTakingOver } from "../../contract/volume-state.ts";
import { describeSourceDamage, getCopyDamage } from "./damage.ts";
import {
  answerMsMax,
  type CopyFacts,
  findBoardWithUnreadableReport,
  findSendFailure,
  getReport,
  isReady,
  keepersWithCompleteCopy,
} from "./facts.ts";
import {
  areCopiesFromSameMoment,
  claimNames,
  findPreviousBoard,
  hasPlan,
  listClaimsWithoutWayBack,
  listCopiedCompanions,
  listCopiedSiblings,
  listTiedVolumes,
  type Member,
} from "./group.ts";
import { findPromotionCandidates } from "./promotion.ts";

export interface CopyCondition {
  readonly status: "True" | "False";
  readonly reason: string;
  readonly message: string;
}

const falseCondition = (reason: string, message: string): CopyCondition => ({ status: "False", reason, message });

export const unsupported = falseCondition(
  "Unsupported",
  `only volumes that Bramble has created can be copied: use the storage class local-copied, or remove ${copiesAnnotation}`,
);

export function unreadablePlanCondition(volume: string, contradiction?: string): CopyCondition {
  const detail = contradiction === undefined ? "" : `. It orders ${contradiction}`;
  return falseCondition("Unreadable", `${unreadablePlanText(volume)}${detail}`);
}

export function unreadableReportCondition(facts: CopyFacts): CopyCondition | undefined {
  const board = findBoardWithUnreadableReport(facts);
  return board === undefined ? undefined : falseCondition("Unreadable", unreadableReportText(board));
}

export function computeCopiedCondition(facts: CopyFacts, plan: CopyPlan, claim: ClaimName): CopyCondition {
  return (
    unreadableReportCondition(facts) ??
    findSourceProblemCondition(facts, plan, claim) ??
    findStandbyCondition(facts, plan, claim) ??
    adjustForGroup(facts, plan, computeKeepersCondition(facts, plan))
  );
}

/** Each replacement of a pod asks its standby, so a prompt answer shows nothing. */
function findStandbyCondition(
  facts: CopyFacts,
  { source, standby }: CopyPlan,
  claim: ClaimName,
): CopyCondition | undefined {
  if (standby?.isAsked !== true || (isReady(facts, standby.board) && facts.roundMs < answerMsMax)) return undefined;
  return falseCondition("StandbyUnknown", describeWaitForStandby(source, standby.board, claim));
}

function findSourceProblemCondition(facts: CopyFacts, plan: CopyPlan, claim: ClaimName): CopyCondition | undefined {
  const { source } = plan;
  const { isMissing, problem } = getReport(facts, source);
  const isThere = isReady(facts, source);
  const wayBack = describeWayBack(facts, plan, claim);
  if (isThere && problem !== undefined)
    return falseCondition("Failing", `${source}: ${problem}${wayBack === undefined ? "" : `; ${wayBack}`}`);
  if (isThere && isTakingOver(plan)) return falseCondition("Promoting", `the copy on ${source} becomes the volume`);
  if (isThere && facts.isBehind)
    return falseCondition(
      "SourceBehind",
      `${source} may lack the newest data: see the condition ${dataMissingCondition}`,
    );
  const sourceDamage = describeSourceDamage(facts, plan, `${claim.name} -n ${claim.namespace}`);
  if (isThere && !isMissing)
    return sourceDamage === undefined ? undefined : falseCondition("SourceDamaged", sourceDamage);
  const [best] = facts.instances ?? [];
  const isBoardAway = !isThere && facts.boards.has(source);
  const remedy =
    best?.kind === "stray" ? describeUse(best, claim, { isBoardAway }) : describeUseOfCopies(facts, plan, claim);
  if (isThere) return falseCondition("DataMissing", `${source} no longer has the volume's directory; ${remedy}`);
  if (isBoardAway) return falseCondition("BoardAway", `${source} is offline; ${remedy}`);
  const rejoining = best?.kind === "stray" ? "; " : `. ${describeRejoining(source)}. Otherwise: `;
  return falseCondition("BoardAway", `${source} was removed${rejoining}${remedy}`);
}

function describeUseOfCopies(facts: CopyFacts, plan: CopyPlan, claim: ClaimName): string {
  const withCopy = keepersWithCompleteCopy(facts, plan);
  if (withCopy.length === 0) return describeWayBack(facts, plan, claim) ?? describeMissingCopy(facts, plan, claim);
  const { obstacle } = findPromotionCandidates(facts, plan);
  const withheld = obstacle === undefined ? "" : `; it is not promoted automatically, because ${obstacle}`;
  const force = withCopy.every((keeper) => getCopyDamage(facts, keeper) !== undefined) ? " --force" : "";
  return `${withCopy.map((keeper) => describeCopy(facts, keeper)).join(", and ")}${withheld}. To use the copy: bramble volume promote ${claim.name} -n ${claim.namespace}${force}`;
}

/** During a takeover, says when the volume returns to its previous board. */
function describeWayBack(facts: CopyFacts, plan: CopyPlan, claim: ClaimName): string | undefined {
  const from = findPreviousBoard({ ...facts, plan });
  const others = listClaimsWithoutWayBack(plan, listTiedVolumes(facts).filter(hasPlan));
  if (from === undefined || !facts.boards.has(from)) return undefined;
  if (others.length === 0)
    return `${from} still has this claim's data. If ${from} is online, the claim returns there within a minute`;
  const commands = others.map((other) => formatCommandToBring(other, claim.namespace, from)).join("; ");
  return `${from} still has this claim's data, but its pods also need ${claimNames(others)}, whose data may be older. If ${plan.source} cannot be repaired, an administrator can bring the claims to ${from}: ${commands}`;
}

/** Returns the command that brings the newest available data of this claim alone to the board `to`. */
function formatCommandToBring(member: Member, namespace: string, to: string): string {
  const claim = `${member.claim} -n ${namespace}`;
  const file = `${member.claim}.tar`;
  if (isReady(member, member.plan.source))
    return `bramble volume save ${claim} ${file} && bramble volume restore ${claim} ${file} --to ${to}`;
  return keepersWithCompleteCopy(member, member.plan).includes(to)
    ? `bramble volume promote ${claim} --to ${to}`
    : `bramble backup restore claim ${claim} --to ${to} --only --force`;
}

function describeMissingCopy(facts: CopyFacts, { source, keepers }: CopyPlan, claim: ClaimName): string {
  const hindered = keepers.find((keeper) => getReport(facts, keeper).problem !== undefined);
  if (hindered !== undefined)
    return `${hindered} may have a copy, but cannot read it: ${getReport(facts, hindered).problem}. Then: bramble volume promote ${claim.name} -n ${claim.namespace}`;
  const aside = facts.asides?.find(({ board }) => isReady(facts, board));
  return `no board has a copy. ${describeRemedyWithoutCopy(claim, aside, isReady(facts, source))}`;
}

/** Adjusts the claim's condition to reflect the state of the other claims that its pods use. */
function adjustForGroup(facts: CopyFacts, plan: CopyPlan, own: CopyCondition): CopyCondition {
  const adding = (text: string) => ({ ...own, message: `${own.message}; ${text}` });
  const copied = listCopiedSiblings(facts);
  const together = `it is copied together with ${claimNames(copied)}`;
  if (own.reason === "Stale" && copied.length > 0)
    return adding(`${together}, and is not updated while one of them cannot be copied`);
  if (own.status === "False" || facts.siblings.length + copied.length === 0) return own;
  const elsewhere = facts.siblings.find(({ board }) => board !== plan.source);
  if (elsewhere !== undefined)
    return falseCondition(
      "Apart",
      `${elsewhere.claim}, a claim of the same pods, is on ${elsewhere.board}, so they cannot run: bring both to one board with bramble volume move`,
    );
  const uncopied = facts.siblings.filter(({ settings }) => settings.copies === 0);
  if (uncopied.length > 0) {
    const text = `its pods also need ${claimNames(uncopied)}, without copies, and cannot run with this copy alone: add ${copiesAnnotation}=1 there`;
    return facts.settings.promoteAfterMs === undefined ? adding(text) : falseCondition("Apart", text);
  }
  if (plan.keepers.some((keeper) => areCopiesFromSameMoment([facts, ...copied], keeper)))
    return adding(`${together}${describeCompanionsLeft(facts)}`);
  const isShared = (keeper: string) => copied.every((one) => !hasPlan(one) || one.plan.keepers.includes(keeper));
  const shared = plan.keepers.find(isShared);
  if (shared === undefined) {
    const isNeeded = facts.siblings.some(
      (one) => hasPlan(one) && !plan.keepers.some((keeper) => one.plan.keepers.includes(keeper)),
    );
    const tie = isNeeded ? "which the same pods use" : "which the same application uses";
    const text = `no board keeps the copies of this claim and of ${claimNames(copied)}, ${tie}: give all the same ${copyBoardsAnnotation}, and see their conditions`;
    return listCopiedCompanions(facts).length === 0 || isNeeded ? falseCondition("Apart", text) : adding(text);
  }
  return falseCondition(
    "Copying",
    `the copy on ${shared} is not yet from the same point in time as those of ${claimNames(copied)}`,
  );
}

function describeCompanionsLeft(facts: CopyFacts): string {
  const left = listCopiedCompanions(facts).filter(({ settings }) => settings.promoteAfterMs === undefined);
  if (facts.settings.promoteAfterMs === undefined || left.length === 0) return "";
  return `, but an automatic promotion leaves ${claimNames(left)} behind: add ${promoteAfterAnnotation} there`;
}

function computeKeepersCondition(facts: CopyFacts, plan: CopyPlan): CopyCondition {
  const { settings } = facts;
  const keepers = plan.keepers.filter((keeper) => keeper !== plan.moveTo || plan.keepers.length <= settings.copies);
  const troubles = keepers.flatMap((keeper) => keeperProblemCondition(facts, plan, keeper) ?? []);
  const current = keepers.filter((keeper) => keeperProblemCondition(facts, plan, keeper) === undefined);
  if (current.length >= settings.copies) {
    const copies = current.length === 1 ? `the copy on ${current[0]} is` : `the copies on ${current.join(", ")} are`;
    const message = `${copies} renewed every ${shortDuration(plan.intervalMs)}, and less than ${shortDuration(staleAfterMs(plan))} old`;
    return { status: "True", reason: "Copied", message };
  }
  if (keepers.length < settings.copies) {
    const among = settings.boards.length === 0 ? "" : ` of ${copyBoardsAnnotation}`;
    const message = `there are boards for ${keepers.length} of ${settings.copies} copies: no further board${among} is Ready, uncordoned and not metered, and has a disk of the claim's size`;
    troubles.push(falseCondition("NoBoard", message));
  }
  const { reason = "Copying" } = troubles.find((trouble) => trouble.reason !== "Copying") ?? {};
  return falseCondition(reason, troubles.map(({ message }) => message).join("; "));
}

function keeperProblemCondition(facts: CopyFacts, plan: CopyPlan, keeper: string): CopyCondition | undefined {
  const { copy, problem } = getReport(facts, keeper);
  if (!isReady(facts, keeper)) return falseCondition("KeeperAway", `${keeper}, which keeps a copy, is offline`);
  const failure = problem ?? findSendFailure(facts, plan, keeper)?.message;
  if (copy?.damage !== undefined) {
    const repair = failure === undefined ? "the next update of the copy repairs it" : `its repair fails: ${failure}`;
    return falseCondition("Damaged", `the copy on ${keeper} is damaged (${copy.damage}); ${repair}`);
  }
  const stale = copy?.isStale ? describeCopy(facts, keeper) : undefined;
  if (failure !== undefined)
    return falseCondition(
      "Failing",
      `${stale === undefined ? "" : `${stale}; `}copying to ${keeper} fails: ${failure}`,
    );
  if (stale !== undefined)
    return falseCondition(
      "Stale",
      facts.hold === undefined ? stale : `${stale}; the claim is held (${facts.hold.text})`,
    );
  if (copy?.epoch === plan.epoch) return undefined;
  const silent = [plan.source, keeper].find((board) => facts.boards.get(board)?.report === undefined);
  return falseCondition("Copying", silent ? `waiting for ${silent} to report` : `copying to ${keeper}`);
}

function describeCopy(facts: CopyFacts, keeper: string): string {
  const { time, damage } = getReport(facts, keeper).copy ?? {};
  const text = time === undefined ? `${keeper} has a copy` : `the copy on ${keeper} is from ${formatTime(time)}`;
  return damage === undefined ? text : `${text} (damaged: ${damage})`;
}
