/**
 * Moves claims to another board. That board gets a copy while the pods run, and they stop only for the last pass. The
 * leader and the boards do the work (`docs/design/claim-copies.md`); this asks for it, stops the pods, and waits.
 */

import { nodeResource } from "../../api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "../../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../../api/kinds/persistent-volume-claim.ts";
import { isBeforeVerifiedCopies } from "../../api/rules/upgrade/release-features.ts";
import { copyPlanOf } from "../../api/rules/volumes/copy-plan.ts";
import { copyReportsOf, hasUnreadableReport, unreadableReportText } from "../../api/rules/volumes/copy-report.ts";
import { forMove, isVerified } from "../../api/rules/volumes/copy-verification.ts";
import { copyingAnnotation, moveToAnnotation, movingTo } from "../../api/volume-names.ts";
import { UsageError } from "../../lib/errors.ts";
import { untilAborted } from "../../lib/until-aborted.ts";
import type { ObjectSession } from "../objects/object-session.ts";
import { type Copy, claimCalled, moveAsArchive, requireReady, volumeOf } from "./copy-volume.ts";
import { askEveryMs, insist, isReady, read, reportOn, request, requireReadablePlan } from "./volume-requests.ts";
import { podsOf, release, requireMovable, type VolumeFlags, withoutPods } from "./without-pods.ts";

export interface BoundClaim {
  readonly claim: PersistentVolumeClaim;
  readonly volume: PersistentVolume;
}

export interface Move extends VolumeFlags {
  readonly from: string;
  readonly to: string;
  /** The whole volume goes through a voter, while the pods are stopped. */
  readonly archive?: boolean;
  /** Called once `to` has copies. Pods that it leaves are deleted. */
  readonly stopPods?: () => Promise<unknown>;
  /** By the command's clock. */
  readonly deadlineMs?: number;
}

/** Boards and leaders of earlier releases never answer. */
const answerMsMax = 20_000;
/** For the leader to see that the pods are gone. */
const lastPassDueMs = 60_000;
/** For damage that the target has found after its verification. */
const repairMsMax = 60_000;

export async function moveVolume(
  session: ObjectSession,
  name: string,
  flags: Omit<Move, "from">,
  copy: Copy,
): Promise<void> {
  const claim = await claimCalled(session, name);
  const { to } = flags;
  await requireReady(session, to);
  const { volume, board: from } = await volumeOf(session, claim);
  if (from === to) {
    // An earlier command was killed after the volume had moved.
    if (claim.metadata.annotations?.[copyingAnnotation] === movingTo(to)) await release(session, claim);
    session.io.out(`The volume of ${name} is on ${to} already.\n`);
    return;
  }
  await requireReady(session, from);
  await moveClaims(session, [{ claim, volume }], { ...flags, from }, copy);
}

/** A claim for which anything goes wrong stays where it is, and its pods start again. */
export function moveClaims(
  session: ObjectSession,
  claims: readonly BoundClaim[],
  move: Move,
  copy: Copy,
): Promise<void> {
  const reason = { why: movingTo(move.to), board: move.to };
  return session.io.interruptible(async (signal) => {
    const withdraw = ({ volume }: BoundClaim) => request(session, volume, { [moveToAnnotation]: null });
    for (const { volume } of claims) requireReadablePlan(volume);
    for (const { claim } of claims) for (const pod of await podsOf(session, claim)) requireMovable(pod, reason, move);
    const ahead = new Set<BoundClaim>();
    try {
      for (const each of move.archive ? [] : claims) {
        ahead.add(each);
        if (await copyAhead(session, each, move, signal)) continue;
        await withdraw(each);
        ahead.delete(each);
      }
      if (move.stopPods !== undefined) await untilAborted(move.stopPods(), signal);
      for (const each of claims) {
        // The request ends before the claim is released, so that no late step of the leader meets a running pod.
        const lastPass = async () => {
          try {
            await awaitLastPass(session, each, move, signal);
          } finally {
            await withdraw(each);
          }
        };
        if (ahead.has(each)) await withoutPods(session, each.claim, reason, move, lastPass);
        else await moveAsArchive(session, each, move, copy);
        ahead.delete(each);
        session.io.out(`The volume of ${each.claim.metadata.name} has moved from ${move.from} to ${move.to}.\n`);
      }
    } finally {
      for (const each of ahead) await withdraw(each);
    }
  });
}

/** Resolves when `to` has a current and verified copy; with false if the fleet cannot make one this way. */
async function copyAhead(session: ObjectSession, bound: BoundClaim, move: Move, signal: AbortSignal): Promise<boolean> {
  const { io } = session;
  const { name } = bound.claim.metadata;
  // An earlier command was killed. Nothing is copied while the claim is held.
  if (bound.claim.metadata.annotations?.[copyingAnnotation]?.startsWith(movingTo("")))
    await release(session, bound.claim);
  if (isBeforeVerifiedCopies(await read(session, nodeResource, move.to))) {
    io.err(`${move.to} has an earlier release, which cannot verify a copy: the pods stop for the whole copy\n`);
    return false;
  }
  await endEarlierMove(session, bound, move, signal);
  await request(session, bound.volume, { [moveToAnnotation]: move.to });
  io.err(`copying ${name} to ${move.to} and verifying it, while its pods run\n`);
  const dueMs = io.nowMs() + answerMsMax;
  let hasBegun = false;
  return watchMove(session, bound, move, signal, ({ plan, source, target }) => {
    if (plan?.stage === "held" && io.nowMs() > dueMs)
      throw new UsageError(`another command holds ${name}: wait, or remove its annotation ${copyingAnnotation}`);
    const isAnswered = plan?.moveTo === move.to && source !== undefined && target !== undefined;
    hasBegun ||= isAnswered;
    if (isAnswered && target.copy?.epoch === plan.epoch && !target.copy.isStale && isVerified(target.copy, forMove))
      return true;
    if (hasBegun || io.nowMs() <= dueMs) return undefined;
    io.err("the boards do not answer, as with an earlier release: the pods stop for the whole copy\n");
    return false;
  });
}

/** The verification for a command that was killed may be weeks old. */
async function endEarlierMove(
  session: ObjectSession,
  { volume }: BoundClaim,
  { to }: Move,
  signal: AbortSignal,
): Promise<void> {
  const isLeft = async () => (await reportOn(session, to, volume))?.copy?.verified?.includes(forMove) === true;
  if (!(await isLeft())) return;
  await request(session, volume, { [moveToAnnotation]: null });
  const dueMs = session.io.nowMs() + answerMsMax;
  while (session.io.nowMs() < dueMs && (await isLeft())) {
    signal.throwIfAborted();
    await session.io.pause(askEveryMs);
  }
}

function awaitLastPass(session: ObjectSession, bound: BoundClaim, move: Move, signal: AbortSignal): Promise<true> {
  const dueMs = session.io.nowMs() + lastPassDueMs;
  return watchMove(session, bound, move, signal, ({ plan }) => {
    if (plan?.source === move.to) return plan.takeover === undefined || undefined;
    if (plan?.stage === "lastPass" || session.io.nowMs() <= dueMs) return undefined;
    throw new UsageError(`${bound.claim.metadata.name} is still in use, or another command has released it: try again`);
  });
}

type MoveState = Awaited<ReturnType<typeof readMove>>;

/** Asks until `judge` has an answer. */
async function watchMove<T>(
  session: ObjectSession,
  bound: BoundClaim,
  move: Move,
  signal: AbortSignal,
  judge: (state: MoveState) => T | undefined,
): Promise<T> {
  const { io } = session;
  let soundMs = io.nowMs();
  for (;;) {
    const state = await insist(session, () => readMove(session, bound.volume.metadata.name, move));
    const answer = judge(state);
    if (answer !== undefined) return answer;
    const isLate = io.nowMs() > (move.deadlineMs ?? Number.POSITIVE_INFINITY);
    const { damage, verified } = state.target?.copy ?? {};
    if (damage === undefined || !verified?.includes(forMove)) soundMs = io.nowMs();
    const lasting =
      io.nowMs() - soundMs > repairMsMax
        ? `its copy on ${move.to} stays damaged (${damage}): check that board's disk`
        : undefined;
    const obstacle = isLate ? "the time is up" : (state.obstacle ?? lasting);
    // Once the volume has changed hands, the leader completes or undoes that.
    if (obstacle !== undefined && state.plan?.source !== move.to)
      throw new UsageError(`${bound.claim.metadata.name} stays on ${move.from}: ${obstacle}`);
    if (obstacle !== undefined && (isLate || !state.isTargetReady))
      throw new UsageError(`${move.to} has not finished taking ${bound.claim.metadata.name} over: ${obstacle}`);
    signal.throwIfAborted();
    await io.pause(askEveryMs);
  }
}

async function readMove(session: ObjectSession, name: string, { from, to }: Move) {
  const volume = await read(session, persistentVolumeResource, name);
  const nodes = [await read(session, nodeResource, from), await read(session, nodeResource, to)];
  const [source, target] = nodes.map((node) => copyReportsOf(node).get(name));
  const away = nodes.find((node) => !isReady(node))?.metadata.name;
  const failure = source?.failures?.find(({ keeper }) => keeper === to)?.message ?? source?.problem ?? target?.problem;
  const isAsked = volume.metadata.annotations?.[moveToAnnotation] === to;
  const ended = isAsked ? undefined : "the move was called off: see the claim's events";
  const unreadable = nodes.find((node) => hasUnreadableReport(node, name));
  const unknown = unreadable && unreadableReportText(unreadable.metadata.name);
  const obstacle = away === undefined ? (unknown ?? failure ?? ended) : `board ${away} is not connected`;
  return { plan: copyPlanOf(volume), source, target, obstacle, isTargetReady: away !== to };
}
