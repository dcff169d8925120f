/**
 * Moves claims to another board. That board gets a copy while the pods run, and they stop only for the last pass. The
 * leader and the boards do the work (`docs/design/claim-copies.md`); this asks for it, stops the pods, and waits.
 */

import { isNodeReady, nodeResource } from "../../../api/kinds/node.ts";
import { persistentVolumeResource } from "../../../api/kinds/persistent-volume.ts";
import { askEveryMs, list, read, requireReady, retryUntilVoterAnswers } from "../../../api/typed-requests.ts";
import { copyingAnnotation } from "../../../api/volume-names.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import { UsageError } from "../../../lib/errors.ts";
import { poll } from "../../../lib/poll.ts";
import { untilAborted } from "../../../lib/until-aborted.ts";
import { readVolumeAndBoard, requireMovable, type VolumeFlags } from "../contract/claim-operations.ts";
import { type BoundClaim, findSiblingClaims, joinClaimNames } from "../contract/claim-siblings.ts";
import { getCopyPlan, requireReadablePlan } from "../contract/copy-plan.ts";
import { hasUnreadableReport, readCopyReports, unreadableReportText } from "../contract/copy-report.ts";
import { forMove, isTooOldToVerifyCopies, isVerified } from "../contract/copy-verification.ts";
import { formatMoveReason, moveToAnnotation, moveWithAnnotation } from "../contract/volume-names.ts";
import { annotateVolume, readCopyReport } from "../contract/volume-requests.ts";
import { listPodsUsingClaims, releaseClaim, withPodsOfClaimsStopped } from "../contract/without-pods.ts";
import { moveAsArchives, readClaim, type TransferArchive } from "./copy-volume.ts";

export interface Move extends VolumeFlags {
  readonly from: string;
  readonly to: string;
  /** Sends the whole volume as an archive through a voter, while the pods are stopped. */
  readonly archive?: boolean;
  /** Stops the pods once the target board has its copies. Pods that remain afterwards are deleted. */
  readonly stopPods?: () => Promise<unknown>;
  /** The time at which the move is given up, by the command's clock. */
  readonly deadlineMs?: number;
}

/** The timeout for an answer to the move request. Boards and leaders of earlier releases never answer. */
const answerMsMax = 20_000;
/** How long to wait for the leader to notice that the pods are gone. */
const lastPassDueMs = 60_000;
/** The time to repair damage that the target has found after its verification. */
const repairMsMax = 60_000;

export async function moveVolume(
  session: ObjectSession,
  name: string,
  flags: Omit<Move, "from">,
  transfer: TransferArchive,
): Promise<void> {
  const claim = await readClaim(session, name);
  const { to } = flags;
  await requireReady(session, to);
  const own = { claim, ...(await readVolumeAndBoard(session, claim)) };
  const group = [own, ...(await findSiblingClaims(session, claim))];
  for (const { claim: arrived } of group.filter(({ board }) => board === to)) {
    // Releases a claim that is still blocked because an earlier command was killed after the move.
    if (arrived.metadata.annotations?.[copyingAnnotation] === formatMoveReason(to))
      await releaseClaim(session, arrived);
  }
  if (own.board === to) session.io.out(`The volume of ${name} is on ${to} already.\n`);
  else await requireReady(session, own.board);
  const online = (await list(session, nodeResource)).filter(isNodeReady).map(({ metadata }) => metadata.name);
  const moving = group.filter(({ board }) => board !== to && (board === own.board || online.includes(board)));
  const others = moving.filter((one) => one !== own);
  if (others.length > 0) session.io.err(`also moving ${joinClaimNames(others)}, which the same pods use\n`);
  for (const [from, claims] of Map.groupBy(moving, ({ board }) => board))
    await moveClaims(session, claims, { ...flags, from }, transfer);
}

/** Moves claims that the same pods use. If anything goes wrong, all stay where they are, and the pods start again. */
export function moveClaims(
  session: ObjectSession,
  claims: readonly BoundClaim[],
  move: Move,
  transfer: TransferArchive,
): Promise<void> {
  const reason = { why: formatMoveReason(move.to), board: move.to };
  return session.io.interruptible(async (signal) => {
    const held = claims.map(({ claim }) => claim);
    for (const { volume } of claims) requireReadablePlan(volume);
    for (const pod of await listPodsUsingClaims(session, ...held)) await requireMovable(session, pod, reason, move);
    let isAsked = move.archive !== true;
    const withdrawMoveRequests = async () => {
      for (const { volume } of isAsked ? claims : [])
        await annotateVolume(session, volume, { [moveToAnnotation]: null, [moveWithAnnotation]: null });
      isAsked = false;
    };
    // Withdraws the requests before releasing the claims, so that no late step of the leader affects a running pod.
    const lastPass = async () => {
      try {
        await waitForMoveEnd(session, claims, move, signal);
      } finally {
        await withdrawMoveRequests();
      }
    };
    try {
      // Releases claims that a killed move left blocked, because a blocked claim stops the copying of its group.
      for (const claim of move.archive ? [] : held)
        if (claim.metadata.annotations?.[copyingAnnotation]?.startsWith(formatMoveReason("")))
          await releaseClaim(session, claim);
      const isAhead = move.archive !== true && (await copyWhilePodsRun(session, claims, move, signal));
      if (!isAhead) await withdrawMoveRequests();
      for (const each of isAhead ? [] : claims) await requireNoBetterCopy(session, each);
      if (move.stopPods !== undefined) await untilAborted(move.stopPods(), signal);
      if (isAhead) await withPodsOfClaimsStopped(session, held, reason, move, lastPass);
      else await moveAsArchives(session, claims, move, transfer);
    } finally {
      await withdrawMoveRequests();
      if (signal.aborted) await warnIfAlreadyMoved(session, claims, move);
    }
    for (const { metadata } of held)
      session.io.out(`The volume of ${metadata.name} has moved from ${move.from} to ${move.to}.\n`);
  });
}

/** Warns if the interruption came too late: the leader completes a move whose last pass has ended. */
async function warnIfAlreadyMoved(session: ObjectSession, claims: readonly BoundClaim[], { to }: Move): Promise<void> {
  for (const { claim, volume } of claims) {
    const present = await retryUntilVoterAnswers(session, () =>
      read(session, persistentVolumeResource, volume.metadata.name),
    );
    if (getCopyPlan(present)?.source === to)
      session.io.err(`too late to stop: ${claim.metadata.name} has been handed to ${to}, with all its data\n`);
  }
}

/** Refuses a move by archive if the volume is damaged and a copy is intact: that copy would be overwritten. */
async function requireNoBetterCopy(session: ObjectSession, { claim, volume }: BoundClaim): Promise<void> {
  const { name, namespace } = claim.metadata;
  const plan = getCopyPlan(volume);
  for (const keeper of plan?.keepers ?? []) {
    const copy = (await readCopyReport(session, keeper, volume))?.copy;
    if (copy?.sourceDamage === undefined || copy.epoch !== plan?.epoch) continue;
    throw new UsageError(
      `the volume of ${name} is damaged (${copy.sourceDamage}), and its copy on ${keeper} is not. Move it there first, without --archive: bramble volume move ${name} -n ${namespace} --to ${keeper}`,
    );
  }
}

/**
 * Resolves with true when `to` has current and verified copies. Resolves with false if `to` runs a release that cannot
 * verify copies, or if the boards do not answer the request.
 */
async function copyWhilePodsRun(
  session: ObjectSession,
  claims: readonly BoundClaim[],
  move: Move,
  signal: AbortSignal,
): Promise<boolean> {
  const { io } = session;
  if (isTooOldToVerifyCopies(await read(session, nodeResource, move.to))) {
    io.err(`${move.to} has an earlier release, which cannot verify a copy: the pods stop for the whole copy\n`);
    return false;
  }
  for (const each of claims) await endEarlierMove(session, each, move, signal);
  const moveWith = claims.length > 1 ? claims.map(({ claim }) => claim.metadata.name).join() : null;
  for (const { claim, volume } of claims) {
    await annotateVolume(session, volume, { [moveToAnnotation]: move.to, [moveWithAnnotation]: moveWith });
    io.err(`copying ${claim.metadata.name} to ${move.to} and verifying it, while its pods run\n`);
  }
  const dueMs = io.nowMs() + answerMsMax;
  const isAnswered = ({ plan, source, target }: MoveState) =>
    plan?.moveTo === move.to && source !== undefined && target !== undefined;
  const isCopied = ({ plan, target }: MoveState) =>
    target?.copy?.epoch === plan?.epoch && !target?.copy?.isStale && isVerified(target?.copy, forMove);
  let hasBegun = false;
  const outcome = await watchMove(session, claims, move, signal, (states) => {
    const held = states.find(({ plan }) => plan?.stage === "held");
    if (held !== undefined && io.nowMs() > dueMs)
      throw new UsageError(`another command holds ${held.claim}: wait, or remove its annotation ${copyingAnnotation}`);
    hasBegun ||= states.every(isAnswered);
    if (states.every(isAnswered) && states.every(isCopied)) return "copied";
    if (hasBegun || io.nowMs() <= dueMs) return undefined;
    io.err("the boards do not answer, as with an earlier release: the pods stop for the whole copy\n");
    return "unanswered";
  });
  return outcome === "copied";
}

/** Cancels a move that a killed command left behind, because its verification may be weeks old. */
async function endEarlierMove(
  session: ObjectSession,
  { volume }: BoundClaim,
  { to }: Move,
  signal: AbortSignal,
): Promise<void> {
  const isLeft = async () => (await readCopyReport(session, to, volume))?.copy?.verified?.includes(forMove) === true;
  if (!(await isLeft())) return;
  await annotateVolume(session, volume, { [moveToAnnotation]: null });
  const polling = { everyMs: askEveryMs, timeoutMs: answerMsMax, signal };
  await poll(session.io, polling, async (isLate) => isLate() || !(await isLeft()));
}

async function waitForMoveEnd(
  session: ObjectSession,
  claims: readonly BoundClaim[],
  move: Move,
  signal: AbortSignal,
): Promise<void> {
  const dueMs = session.io.nowMs() + lastPassDueMs;
  await watchMove(session, claims, move, signal, (states) => {
    const used = states.find(({ plan }) => plan?.source !== move.to && plan?.stage !== "lastPass");
    // A known obstacle is the better explanation, and `watchMove` reports it.
    if (used !== undefined && used.obstacle === undefined && session.io.nowMs() > dueMs)
      throw new UsageError(`${used.claim} is still in use, or another command has released it: try again`);
    return states.every(({ plan }) => plan?.source === move.to && plan.takeover === undefined) || undefined;
  });
}

type MoveState = Awaited<ReturnType<typeof readMoveState>>;

/** Polls the state of the move until `judge` returns a result. Throws `UsageError` if a claim cannot move. */
async function watchMove<T extends string | true>(
  session: ObjectSession,
  claims: readonly BoundClaim[],
  move: Move,
  signal: AbortSignal,
  judge: (states: readonly MoveState[]) => T | undefined,
): Promise<T> {
  const { io } = session;
  const damagedSinceMs = new Map<string, number>();
  const lastingDamage = ({ claim, target }: MoveState) => {
    const { damage, verified } = target?.copy ?? {};
    if (damage === undefined || !verified?.includes(forMove) || !damagedSinceMs.has(claim))
      damagedSinceMs.set(claim, io.nowMs());
    const isLasting = io.nowMs() - (damagedSinceMs.get(claim) ?? 0) > repairMsMax;
    return isLasting ? `its copy on ${move.to} stays damaged (${damage}): check that board's disk` : undefined;
  };
  return poll(io, { everyMs: askEveryMs, signal }, async () => {
    const states = await retryUntilVoterAnswers(session, () =>
      Promise.all(claims.map((each) => readMoveState(session, each, move))),
    );
    const answer = judge(states);
    if (answer !== undefined) return answer;
    const isLate = io.nowMs() > (move.deadlineMs ?? Number.POSITIVE_INFINITY);
    const hasWayBack = !states.some(({ source }) => source?.isMissing);
    for (const state of states) {
      const obstacle = isLate ? "the timeout has expired" : (state.obstacle ?? lastingDamage(state));
      if (obstacle === undefined) continue;
      // Once one volume of the group has moved, the leader completes or undoes the move for the whole group.
      const isTakenAlong = states.some(({ plan }) => plan?.takeover?.along?.includes(state.claim));
      if (state.plan?.source !== move.to && !isTakenAlong)
        throw new UsageError(`${state.claim} stays on ${move.from}: ${obstacle}`);
      const isStuck = !hasWayBack && state.target?.problem !== undefined;
      if (isLate || isStuck || !state.isTargetReady)
        throw new UsageError(`${move.to} has not finished taking ${state.claim} over: ${obstacle}`);
    }
    return undefined;
  });
}

async function readMoveState(session: ObjectSession, bound: BoundClaim, { from, to }: Move) {
  const { name } = bound.volume.metadata;
  const volume = await read(session, persistentVolumeResource, name);
  const nodes = [await read(session, nodeResource, from), await read(session, nodeResource, to)];
  const [source, target] = nodes.map((node) => readCopyReports(node).get(name));
  const away = nodes.find((node) => !isNodeReady(node))?.metadata.name;
  const failure = source?.failures?.find(({ keeper }) => keeper === to)?.message ?? source?.problem ?? target?.problem;
  const isAsked = volume.metadata.annotations?.[moveToAnnotation] === to;
  const ended = isAsked ? undefined : "the move was cancelled: see the claim's events";
  const unreadable = nodes.find((node) => hasUnreadableReport(node, name));
  const unknown = unreadable && unreadableReportText(unreadable.metadata.name);
  const obstacle = away === undefined ? (unknown ?? failure ?? ended) : `board ${away} is not connected`;
  return {
    claim: bound.claim.metadata.name,
    plan: getCopyPlan(volume),
    source,
    target,
    obstacle,
    isTargetReady: away !== to,
  };
}
