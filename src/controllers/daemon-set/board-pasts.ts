/**
 * Tells a board's own trouble from the trouble that an update has brought, so that a version is judged against what
 * each board did before. Pure.
 *
 * A board that works needs no record. The others are in the DaemonSet's status, which outlives pods and leaders.
 */
import type { DaemonSetBoards } from "#api/kinds/apps/daemon-set-boards.ts";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isTerminating } from "#api/kinds/pod-state.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseTime } from "#api/meta/time.ts";
import { versionOfPod, workedWithAnnotation } from "#api/rules/daemon-set/template-hash.ts";
import { brokenInMs, hasNeverWorked, isFailing, isUnreported, provenInMs } from "#api/rules/pod-health.ts";
import { availableInMs } from "../pod-availability.ts";
import type { BoardView } from "./board-view.ts";

/** A pod that breaks within this time is taken for a failed update. A broken board has recovered after it, too. */
export const probationMs = 120_000;
/** While other boards wait for its version, a pod's failure counts against that version for so long. */
const rolloutMsMax = 86_400_000;
/** Time for a board that has returned to report its pods. */
export const reportMs = 10_000;

export type Past =
  /** Its pod did not work, and no update was the cause. */
  | { readonly type: "broken" }
  /** It has lost a working pod, and the new one has not worked yet. */
  | { readonly type: "changing"; readonly workedWith: string | undefined };

/** By the boards' names. */
export type Pasts = ReadonlyMap<string, Past>;

export interface PastFacts {
  readonly status: DaemonSetStatus;
  /** The pasts in this leader's last plan. The status may lack their last changes. */
  readonly remembered: Pasts | undefined;
  /** The boards that wait for their turn. */
  readonly waiting: readonly BoardView[];
  readonly nowMs: number;
  /** Whether a staged rollout has begun with this version, and has not found it good. */
  isUnderTest(version: string): boolean;
  /** The version of the DaemonSet's template. */
  readonly current: string;
}

const broken: Past = { type: "broken" };
const changing = (workedWith: string | undefined): Past => ({ type: "changing", workedWith });

/** Returns the boards' pasts as of now, and the times after which one may change without an event. */
export function judgePasts(boards: readonly BoardView[], facts: PastFacts): { pasts: Pasts; waitsMs: number[] } {
  const { status, remembered, waiting, nowMs, isUnderTest } = facts;
  const { updatedNumberScheduled = 0, currentNumberScheduled } = status;
  const before = remembered ?? readPasts(status.boards);
  const refused = new Set(status.boards?.refused?.map(({ name }) => name));
  const isInherited = remembered === undefined;
  const isRollingOut = waiting.length > 0 || isUnderTest(facts.current);
  const oldestWaiting = waiting.flatMap(({ live }) => live.map(createdAt)).sort()[0];
  const isAhead = ({ target, updated }: BoardView) =>
    target.isCurrent && oldestWaiting !== undefined && createdAt(updated) >= oldestWaiting;
  const waitsMs: number[] = [];
  const isDue = (waitMs: number | undefined) => {
    if (waitMs !== undefined && waitMs > 0) waitsMs.push(waitMs);
    return waitMs === 0;
  };

  function judge(board: BoardView, past: Past | undefined): Past | undefined {
    const pod = board.updated ?? board.live.at(-1);
    if (pod === undefined) return past ?? judgeVacant(board);
    if (board.away) return past;
    if (past?.type === "broken") return isDue(steadyInMs(pod, probationMs, nowMs)) ? undefined : past;
    const isBroken = isDue(boardBrokenInMs(board, pod, nowMs));
    const works = pod === board.updated ? board.updatedAvailableInMs === 0 : board.available;
    if (works && !isBroken) return undefined;
    // If the version that worked here fails too, no later version is the cause.
    if (past !== undefined) return isBroken && versionOfPod(pod) === past.workedWith ? broken : past;
    const workedWith = readWorkedWith(pod);
    if (workedWith === undefined)
      return isBroken || (isRollingOut && !isUnreported(pod) && hasNeverWorked(pod)) ? broken : undefined;
    if (isInherited && hasNeverWorked(pod)) return changing(workedWith);
    if (!isBroken) return undefined;
    const isOfUpdate =
      isUnderTest(versionOfPod(pod)) || ageMs(pod, nowMs) < (isAhead(board) ? rolloutMsMax : probationMs);
    return isOfUpdate ? changing(workedWith) : broken;
  }

  function judgeVacant({ name, pods, away }: BoardView): Past | undefined {
    // No turn has taken its pod, and it is known that the next one cannot start.
    if (refused.has(name)) return broken;
    const ending = pods.at(-1);
    if (ending !== undefined) return pastAfter(ending, nowMs);
    if (away) return undefined;
    // The last leader may have deleted its pod just now.
    if (isInherited && (isRollingOut || updatedNumberScheduled < currentNumberScheduled)) return changing(undefined);
    // The board is new, or its pod cannot be created.
    return isRollingOut ? broken : undefined;
  }

  const judged = boards.flatMap((board) => {
    const past = board.placement === "run" ? judge(board, before.get(board.name)) : undefined;
    return past === undefined ? [] : [[board.name, past] as const];
  });
  return { pasts: new Map(judged), waitsMs };
}

/** Adds the boards whose turn begins. A broken board whose pod works by now is judged like any other from here on. */
export function withTurnsBegun(pasts: Pasts, turns: readonly BoardView[], nowMs: number): Pasts {
  const next = new Map(pasts);
  for (const { name, live } of turns) {
    const working = live.find((pod) => availableInMs(pod, 0, nowMs) === 0);
    const old = working ?? live[0];
    const isKnown = pasts.has(name) && (working === undefined || pasts.get(name)?.type === "changing");
    if (old !== undefined && !isKnown) next.set(name, pastAfter(old, nowMs));
  }
  return next;
}

/** The boards that did not work before. They use no budget, and prove nothing against a version. */
export function listBrokenBefore(pasts: Pasts): ReadonlySet<string> {
  return new Set(Array.from(pasts).flatMap(([name, { type }]) => (type === "broken" ? name : [])));
}

/** Time until the pod has been Ready for `steadyMs`, and not just between two crashes. Undefined if it is not Ready. */
export function steadyInMs(pod: Pod, steadyMs: number, nowMs: number): number | undefined {
  return provenInMs(pod, availableInMs(pod, steadyMs / 1_000, nowMs), nowMs);
}

/** Marks the successor of a pod that worked. The mark outlasts the board's record, which ends when the pod is Ready. */
export function withWorkedWith(pod: Pod, past: Past | undefined, version = versionOfPod(pod)): Pod {
  if (past?.type !== "changing" || past.workedWith === version) return pod;
  const annotations = { ...pod.metadata.annotations, [workedWithAnnotation]: past.workedWith ?? "" };
  return { ...pod, metadata: { ...pod.metadata, annotations } };
}

export function readPasts(boards: DaemonSetBoards = {}): Pasts {
  return new Map([
    ...(boards.broken ?? []).map((name) => [name, broken] as const),
    ...(boards.changing ?? []).map(({ name, workedWith }) => [name, changing(workedWith)] as const),
  ]);
}

export function recordPasts(pasts: Pasts): Pick<DaemonSetBoards, "broken" | "changing"> {
  const names = [...listBrokenBefore(pasts)].sort();
  const others = Array.from(pasts)
    .flatMap(([name, past]) =>
      past.type === "changing" ? { name, ...(past.workedWith && { workedWith: past.workedWith }) } : [],
    )
    .sort((one, other) => (one.name < other.name ? -1 : 1));
  return { ...(names.length > 0 && { broken: names }), ...(others.length > 0 && { changing: others }) };
}

/** The past of a board without a record, once this pod has ended. */
function pastAfter(pod: Pod, nowMs: number): Past {
  const earlier = readWorkedWith(pod);
  if (isUnreported(pod) && isTerminating(pod)) return changing(earlier ?? versionOfPod(pod));
  if (earlier === undefined) return hasNeverWorked(pod) ? broken : changing(versionOfPod(pod));
  return changing(hasNeverWorked(pod) || ageMs(pod, nowMs) < probationMs ? earlier : versionOfPod(pod));
}

/** Like `brokenInMs`, but silence is no answer: neither that of a new pod, nor that of a board that has just returned. */
export function boardBrokenInMs({ node }: BoardView, pod: Pod, nowMs: number): number | undefined {
  if (isFailing(pod, nowMs)) return 0;
  if (isUnreported(pod))
    return findCondition(pod.status.conditions, "PodScheduled")?.status === "False" ? 0 : undefined;
  const waitMs = brokenInMs(pod, nowMs);
  if (waitMs === undefined) return undefined;
  const returnedMs = parseTime(findCondition(node.status.conditions, "Ready")?.lastTransitionTime ?? "") ?? 0;
  const sinceReturnMs = Math.abs(nowMs - returnedMs);
  return Math.max(waitMs, reportMs - sinceReturnMs);
}

export function readWorkedWith({ metadata }: Pod): string | undefined {
  return metadata.annotations?.[workedWithAnnotation];
}

function createdAt(pod: Pod | undefined): string {
  return pod?.metadata.creationTimestamp ?? "";
}

function ageMs(pod: Pod, nowMs: number): number {
  return nowMs - (parseTime(createdAt(pod)) ?? nowMs);
}
