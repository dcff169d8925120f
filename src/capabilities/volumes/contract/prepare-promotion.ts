/** Promotes the copies of an application's claims, for `bramble volume promote` and for the dashboard. */

import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition } from "#api/meta/condition.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { formatTime } from "#api/meta/time.ts";
import { shortDuration } from "#api/printing.ts";
import { askEveryMs, list, type RequestSession, read, retryUntilVoterAnswers, warn } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { describeLostChanges, listCompleteCopies } from "#protocol/telemetry/data-losses.ts";
import type { ClaimOverview } from "#protocol/telemetry/overview.ts";
import { describeHold } from "./claim-holds.ts";
import { OptionNeededError, readVolumeAndBoard } from "./claim-operations.ts";
import { listPodsUsingClaims } from "./claim-pods.ts";
import { type BoundClaim, findTiedClaims, joinClaimNames, type PlacedClaim } from "./claim-siblings.ts";
import { getCopyPlan, requireReadablePlan } from "./copy-plan.ts";
import { areFromSameMoment, hasUnreadableReport, readCopyReports, unreadableReportText } from "./copy-report.ts";
import { isDataBehind, isPositionUnknown } from "./data-instances.ts";
import { describeRemedyWithoutCopy, findAsideClaims } from "./lost-data.ts";
import { type ApplicationPlace, findApplicationOfPod } from "./pod-application.ts";
import { canRunPodsOn, sortByPenalties } from "./suited-boards.ts";
import { dataMissingCondition, promoteDamagedAnnotation, promoteToAnnotation } from "./volume-names.ts";
import { annotateVolume, readCopyReport, readOverview } from "./volume-requests.ts";

export interface PromotionOptions {
  readonly to?: string;
  /** Promotes even if the volume's board works, the copy is damaged, or a standby may be running the pod. */
  readonly force: boolean;
}

export interface PreparedPromotion {
  /** The board whose copies become the volumes. */
  readonly to: string;
  /** The names of the claims that are promoted together. */
  readonly claims: readonly string[];
  /** False if the volume's board is online and has the newest data, which only `force` allows. */
  readonly isLost: boolean;
  readonly stuckPods: readonly StuckPod[];
  /** Set if no copy is promoted, because the claims go on with their present volumes. */
  readonly keepsVolumes?: boolean;
  /** Asks the leader for the promotion, waits, and returns a sentence about the result. Throws `UsageError`. */
  run(): Promise<string>;
}

/** A pod that will not start on the new board. */
export interface StuckPod {
  readonly name: string;
  /** If true, the pod's selectors or tolerations exclude the board. */
  readonly hasController: boolean;
  readonly application?: ApplicationPlace | undefined;
}

const promotionMsMax = 180_000;

type Copy = ClaimOverview["copies"][number];

/** A claim that is promoted with its group, and whose volume is still on the old board. */
interface Member extends PlacedClaim {
  readonly name: string;
  readonly known: ClaimOverview | undefined;
  /** The complete copies, newest first. */
  readonly copies: readonly Copy[];
  readonly isLost: boolean;
}

/**
 * Checks that the promotion is possible, and prints its effects and the changes that are lost. Changes nothing. Returns
 * undefined if the claim is promoted already. Throws `UsageError`.
 */
export async function preparePromotion(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  flags: PromotionOptions,
): Promise<PreparedPromotion | undefined> {
  const { io } = session;
  const { name, namespace } = claim.metadata;
  const { volume, board } = await readVolumeAndBoard(session, claim);
  requireUnblocked({ claim, volume });
  if (flags.to === board && (await isStandbyUnknown(session, volume)))
    return prepareOverruling(session, { claim, volume, board }, flags);
  const overview = (await readOverview(session)).claims ?? [];
  const own = await readGroupMember(session, { claim, volume, board }, overview);
  const tied = await findTiedClaims(session, claim);
  const readMembers = (placed: readonly PlacedClaim[]) =>
    Promise.all(placed.filter((one) => one.board === board).map((one) => readGroupMember(session, one, overview)));
  const needed = await readMembers(tied.siblings);
  const companions = await readMembers(tied.companions);
  const siblings = [...needed, ...companions.filter((one) => getCopyPlan(one.volume) !== undefined)];
  const isLost = [own, ...siblings].some((member) => member.isLost);
  const hasArrived = !isLost && siblings.length > 0 && (getCopyPlan(volume)?.epoch ?? 1) > 1;
  const asksForNoOther = flags.to === undefined ? !flags.force || own.copies.length === 0 : flags.to === board;
  if (hasArrived && asksForNoOther) {
    io.out(
      `The volume of ${name} is on ${board} already, together with ${joinClaimNames(siblings)}. There is nothing to promote.\n`,
    );
    return undefined;
  }
  if (!isLost && own.known !== undefined && own.known.copies.length === 0 && getCopyPlan(volume) === undefined) {
    throw new UsageError(
      `${name} has no copy to promote, and its board ${board} is online. To keep a copy from now on: bramble annotate pvc ${name} -n ${namespace} bramble.io/copies=1`,
    );
  }
  const copy = chooseCopy(own, siblings, flags.to);
  if (copy === undefined) throw new UsageError(await explainMissingCopy(session, claim, volume, board, flags.to));
  const to = copy.node;
  if (!isLost && !flags.force) {
    throw new UsageError(
      `${board} is online and has the data of ${name}: \`bramble volume move ${name} -n ${namespace} --to ${to}\` loses nothing. To go back to the copy nevertheless, use --force`,
    );
  }
  await checkUnseenStandby(session, volume, flags);
  const along = siblings.filter((sibling) => findCopyOnBoard(sibling, to) !== undefined);
  const left = needed.filter((sibling) => !along.includes(sibling));
  const members = [own, ...along];
  for (const member of members) requirePromotable(session, member, to, flags);
  await printSiblingClaims(session, own, along, left, to);
  for (const companion of companions.filter((one) => !along.includes(one)))
    warn(io, describeCompanionLeft(companion, to));
  if (own.known !== undefined && isBackupNewer(own.known, copy))
    warn(
      io,
      `a backup of ${name} is newer than this copy (${shortDuration(own.known.backupAgeMs ?? 0)} old): \`bramble backup restore claim ${name} -n ${namespace} --to ${to} --force\``,
    );
  io.out(
    isDataBehind(claim) ? describeDataBehind(claim, board) : describePromotionLoss(own.known, copy, board, io.nowMs()),
  );
  return {
    to,
    claims: members.map((member) => member.name),
    isLost,
    stuckPods: await listStuckPods(session, members, to),
    async run() {
      await io.interruptible((signal) => promoteGroup(session, members, to, signal));
      return describeResult(members, left, to);
    },
  };
}

export function isBackupNewer({ backupAgeMs }: ClaimOverview, { ageMs }: Copy): boolean {
  return backupAgeMs !== undefined && ageMs !== undefined && backupAgeMs < ageMs;
}

async function isStandbyUnknown(session: RequestSession, volume: PersistentVolume): Promise<boolean> {
  const { standby } = getCopyPlan(volume) ?? {};
  return standby !== undefined && (standby.isAsked || !isNodeReady(await read(session, nodeResource, standby.board)));
}

/** Lets the pods of a group start on its present volumes, although the standby has not said whether it has taken over. */
async function prepareOverruling(
  session: RequestSession,
  own: PlacedClaim,
  { force }: PromotionOptions,
): Promise<PreparedPromotion> {
  const { board } = own;
  const { board: standby, pod } = getCopyPlan(own.volume)?.standby ?? {};
  const risk = `the standby ${standby} has not answered, and may be running the pod with newer data`;
  if (!force) throw new OptionNeededError("force", risk, "wait until it is back; if it is lost, use --force");
  warn(session.io, `${risk}. When it returns, it puts that data aside in a claim of its own.`);
  const { siblings, companions } = await findTiedClaims(session, own.claim);
  const members = [own, ...siblings, ...companions].filter(
    (member) => member.board === board && getCopyPlan(member.volume)?.standby?.pod === pod,
  );
  const claims = members.map(({ claim }) => claim.metadata.name);
  const see = `see \`bramble describe pvc ${claims[0]} -n ${own.claim.metadata.namespace}\``;
  const timeoutError = () => new UsageError(`the leader has not taken the request: ${see}`);
  const isDecided = async ({ volume: { metadata } }: PlacedClaim) => {
    const volume = await retryUntilVoterAnswers(session, () => read(session, persistentVolumeResource, metadata.name));
    if (getCopyPlan(volume)?.source !== board)
      throw new UsageError(`${standby} has answered meanwhile, and the claim goes on with its newer data: ${see}`);
    return volume.metadata.annotations?.[promoteToAnnotation] === undefined;
  };
  const overrule = async (signal: AbortSignal) => {
    const limits = { everyMs: askEveryMs, timeoutMs: promotionMsMax, timeoutError, signal };
    try {
      for (const { volume } of members) await annotateVolume(session, volume, { [promoteToAnnotation]: board });
      for (const member of members) await poll(session.io, limits, () => isDecided(member));
    } finally {
      for (const { volume } of members) await annotateVolume(session, volume, { [promoteToAnnotation]: null });
    }
    return `The pods of ${claims.join(", ")} go on with the data on ${board}.`;
  };
  return {
    to: board,
    claims,
    isLost: false,
    stuckPods: [],
    keepsVolumes: true,
    run: () => session.io.interruptible(overrule),
  };
}

function describeResult(members: readonly Member[], left: readonly Member[], to: string): string {
  const names = joinClaimNames(members);
  const pods = left.length === 0 ? "start there" : `wait for ${joinClaimNames(left)}`;
  return members.length === 1
    ? `The volume of ${names} is on ${to} now, and its pods ${pods}.`
    : `The volumes of ${names} are on ${to} now, and their pods ${pods}.`;
}

async function readGroupMember(
  session: RequestSession,
  placed: PlacedClaim,
  overview: readonly ClaimOverview[],
): Promise<Member> {
  const { name, namespace } = placed.claim.metadata;
  const known = overview.find((one) => one.namespace === namespace && one.name === name);
  const isMissing = (await readCopyReport(session, placed.board, placed.volume))?.isMissing === true;
  const copies = known === undefined ? [] : listCompleteCopies(known);
  return {
    ...placed,
    name,
    known,
    copies,
    isLost: known?.offlineMs !== undefined || isMissing || isDataBehind(placed.claim),
  };
}

function findCopyOnBoard({ copies }: Member, board: string): Copy | undefined {
  return copies.find(({ node }) => node === board);
}

function requireUnblocked({ claim, volume }: BoundClaim): void {
  requireReadablePlan(volume);
  const held = describeHold(claim);
  if (held !== undefined) throw new UsageError(held);
}

/** Refuses, or with `--force` warns, while a standby that is offline may be running the pod with its own copy. */
async function checkUnseenStandby(
  session: RequestSession,
  volume: PersistentVolume,
  { force }: PromotionOptions,
): Promise<void> {
  const standby = getCopyPlan(volume)?.standby?.board;
  if (standby === undefined) return;
  const node = (await list(session, nodeResource)).find(({ metadata }) => metadata.name === standby);
  if (node === undefined || isNodeReady(node)) return;
  const risk = `the standby ${standby} is offline, and may be running the pod with newer data`;
  if (!force)
    throw new OptionNeededError("force", risk, "wait until its site is back; if the site is lost, use --force");
  warn(session.io, `${risk}. When it returns, it puts that data aside in a claim of its own.`);
}

function requirePromotable({ io }: RequestSession, member: Member, to: string, { force }: PromotionOptions): void {
  requireUnblocked(member);
  const damage = findCopyOnBoard(member, to)?.damage;
  if (damage === undefined) return;
  if (!force) throw damagedCopyError(member.name, to, damage);
  warn(io, `the copy of ${member.name} on ${to} is damaged: ${damage}`);
}

/** Chooses the copy to promote: the newest one on a board that has the most copies of the claim's group. */
function chooseCopy(own: Member, siblings: readonly Member[], to: string | undefined): Copy | undefined {
  const copies = own.copies.filter(({ node }) => (to ?? node) === node);
  const [best] = sortByPenalties(copies, ({ node, isOnline, damage }) => [
    !isOnline,
    siblings.filter((sibling) => findCopyOnBoard(sibling, node) === undefined).length,
    damage !== undefined || siblings.some((sibling) => findCopyOnBoard(sibling, node)?.damage !== undefined),
  ]);
  if (best === undefined || best.isOnline) return best;
  throw new UsageError(`the copy of ${own.name} is on ${best.node}, which is offline: start it, then run this again`);
}

async function printSiblingClaims(
  session: RequestSession,
  own: Member,
  along: readonly Member[],
  left: readonly Member[],
  to: string,
): Promise<void> {
  const { io } = session;
  const reports = readCopyReports(await read(session, nodeResource, to));
  const volumes = [own, ...along].map(({ volume }) => volume.metadata.name);
  if (along.length > 0) {
    const moment = areFromSameMoment(new Map(volumes.map((volume) => [volume, reports.get(volume)])))
      ? "The copies show one moment."
      : "The copies may be from different moments, so check that their data fits together.";
    io.out(
      `${own.name} is promoted together with ${joinClaimNames(along)}, which the same application uses. ${moment}\n`,
    );
  }
  for (const { name, claim, volume, isLost } of left) {
    if (getCopyPlan(volume)?.takeover?.from === to && !reports.get(volume.metadata.name)?.isMissing) {
      io.out(`${name}, which the same pods use, returns to its data on ${to}.\n`);
      continue;
    }
    const command = isLost
      ? `bramble backup restore claim ${name} --to ${to} --force`
      : `bramble volume move ${name} --to ${to}`;
    warn(
      io,
      `the same pods use ${name}, which has no copy on ${to}. They start when it is there, too: \`${command} -n ${claim.metadata.namespace}\``,
    );
  }
}

function describeCompanionLeft({ name, claim, board, copies: [copy], isLost }: Member, to: string): string {
  const warning = `the same application uses ${name}, which has no copy on ${to}. It stays on ${board}, so its data is from another moment`;
  const named = `${name} -n ${claim.metadata.namespace}`;
  const command =
    copy === undefined ? `backup restore claim ${named} --to ${to} --only --force` : `volume promote ${named}`;
  return isLost ? `${warning}. To go on without ${board}: \`bramble ${command}\`` : warning;
}

/** Requests the promotion of each volume, and waits. */
async function promoteGroup(session: RequestSession, members: readonly Member[], to: string, signal: AbortSignal) {
  try {
    // Sets these annotations before any promotion is requested, because the first request affects the whole group.
    for (const member of members) {
      const isDamaged = findCopyOnBoard(member, to)?.damage !== undefined;
      await annotateVolume(session, member.volume, { [promoteDamagedAnnotation]: isDamaged ? to : null });
    }
    for (const { volume } of members) await annotateVolume(session, volume, { [promoteToAnnotation]: to });
    for (const member of members) await awaitPromotion(session, member, members, to, signal);
  } finally {
    // Withdraws the requests, because one that is left behind would take effect at an unknown time.
    for (const { volume } of members)
      await annotateVolume(session, volume, { [promoteToAnnotation]: null, [promoteDamagedAnnotation]: null });
  }
}

async function explainMissingCopy(
  session: RequestSession,
  claim: PersistentVolumeClaim,
  volume: PersistentVolume,
  board: string,
  to: string | undefined,
): Promise<string> {
  const { name, namespace = "" } = claim.metadata;
  const nodes = await list(session, nodeResource);
  const keepers = getCopyPlan(volume)?.keepers.filter((keeper) => (to ?? keeper) === keeper) ?? [];
  for (const node of nodes.filter(({ metadata }) => keepers.includes(metadata.name))) {
    const keeper = node.metadata.name;
    if (hasUnreadableReport(node, volume.metadata.name)) return unreadableReportText(keeper);
    const { problem } = readCopyReports(node).get(volume.metadata.name) ?? {};
    if (problem !== undefined) return `${keeper} may have a copy of ${name}, but cannot read it: ${problem}`;
  }
  const isOnline = (wanted: string) => nodes.some((node) => node.metadata.name === wanted && isNodeReady(node));
  if (to !== undefined) return `${to} has no complete copy of ${name}: see \`bramble volume status\``;
  if (isDataBehind(claim))
    return `${name} has no complete copy. ${findCondition(claim.status.conditions, dataMissingCondition)?.message}`;
  const asides = findAsideClaims(volume, await list(session, persistentVolumeResource));
  const aside = asides.find((one) => isOnline(one.board));
  return `${name} has no complete copy. ${describeRemedyWithoutCopy({ name, namespace }, aside, isOnline(board))}`;
}

function damagedCopyError(name: string, board: string, damage: string): UsageError {
  const remedy = "use another copy or a backup, or take it as it is: run this again with --force";
  return new OptionNeededError("force", `the copy of ${name} on ${board} is damaged (${damage})`, remedy);
}

function describePromotionLoss(
  claim: ClaimOverview | undefined,
  { node, ageMs }: Copy,
  board: string,
  nowMs: number,
): string {
  const state =
    ageMs === undefined || claim === undefined
      ? `${node} has not reported the age of its copy yet. All changes since that copy are lost.`
      : `The copy on ${node} has everything up to ${formatTime(nowMs - ageMs)}, ${shortDuration(ageMs)} ago.\nLost with ${board}: ${describeLostChanges(claim, ageMs)}.`;
  return `${state}\nIf ${board} still has its data, it puts that aside in a claim of its own. Nothing is merged or deleted.\n`;
}

function describeDataBehind(claim: PersistentVolumeClaim, board: string): string {
  const state = isPositionUnknown(claim)
    ? `The position of the data on ${board} is unknown: it may be older than the copy, or have changes that the copy lacks.`
    : `The data on ${board} is behind.`;
  return `${state} ${board} puts it aside in a claim of its own. Nothing is merged or deleted.\n`;
}

async function listStuckPods(session: RequestSession, members: readonly Member[], board: string): Promise<StuckPod[]> {
  const node = await read(session, nodeResource, board);
  const stuck: StuckPod[] = [];
  for (const pod of await listPodsUsingClaims(session, ...members.map(({ claim }) => claim))) {
    const { name } = pod.metadata;
    if (controllerOf(pod) === undefined) stuck.push({ name, hasController: false });
    else if (!canRunPodsOn([pod], node)) {
      const { place, podSpec = pod.spec } = (await findApplicationOfPod(session, pod)) ?? {};
      if (!canRunPodsOn([{ ...pod, spec: podSpec }], node))
        stuck.push({ name, hasController: true, application: place });
    }
  }
  return stuck;
}

async function awaitPromotion(
  session: RequestSession,
  { name, claim, volume: { metadata } }: Member,
  members: readonly Member[],
  to: string,
  signal: AbortSignal,
): Promise<void> {
  const timeoutError = () =>
    new UsageError(
      `the copy on ${to} has not become the volume: see \`bramble describe pvc ${name} -n ${claim.metadata.namespace}\``,
    );
  await poll(session.io, { everyMs: askEveryMs, timeoutMs: promotionMsMax, timeoutError, signal }, async () => {
    const volume = await retryUntilVoterAnswers(session, () => read(session, persistentVolumeResource, metadata.name));
    const plan = getCopyPlan(volume);
    if (plan?.source === to && plan.takeover === undefined) return true;
    const isRefused = plan?.source !== to && volume.metadata.annotations?.[promoteToAnnotation] === undefined;
    // If the promotion was refused, look for damage: the board checks its copy again before it is promoted.
    for (const member of isRefused ? members : []) {
      const damage = (await readCopyReport(session, to, member.volume))?.copy?.damage;
      if (damage !== undefined) throw damagedCopyError(member.name, to, damage);
    }
    if (isRefused) throw timeoutError();
    return false;
  });
}
