/**
 * Chooses the boards to update now. The limits apply to boards without a working pod, or, with `maxSurge`, to boards that
 * run an old and a new one.
 */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady } from "#api/kinds/pod-state.ts";
import { type IntOrString, resolvePercent } from "#api/meta/int-or-string.ts";
import { versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { brokenInMs, isUnreported, settledInMs } from "#api/rules/pod-health.ts";
import { isZeroAmount } from "#api/validation/share.ts";
import { rolloutTimeoutMs } from "../boards-reached.ts";
import { shortestWaitMs } from "../earliest.ts";
import { chooseUnready, countTurns, listFailedAway, type Place } from "../unready-pods.ts";
import { readWorkedWith, steadyInMs } from "./board-pasts.ts";
import type { BoardView, DaemonSetRules } from "./board-view.ts";

/** How long the pod of a broken board must be Ready until it is taken for a working one, which needs a turn. */
const repairedMs = 10_000;
/** How long the first pod of an untried version must run before the update goes on, unless a probe proves it. */
const watchMs = 60_000;
/** The same for a version that has worked before, that a person has pinned, or that stages test. */
const glanceMs = 5_000;

export interface TurnRules extends Pick<DaemonSetRules, "maxUnavailable" | "isVouchedFor"> {
  /** The names of the boards that did not work before the update. */
  readonly brokenBefore: ReadonlySet<string>;
  /** Whether the board has lost a working pod, and its new one has not worked yet. */
  isChanging(board: BoardView): boolean;
  /** Whether this outdated board cannot take its turn, so that the next one gets it. */
  passesTurn(board: BoardView): boolean;
  /** Whether the old pods of this outdated board may be replaced now. */
  mayReplace(board: BoardView): boolean;
}

export interface Rollout {
  /** The boards whose update begins now. */
  readonly turns: readonly BoardView[];
  /** Pods of older templates to delete now. */
  readonly replace: readonly Pod[];
  /** Boards that get a new pod beside the old one. The old pod is deleted once the new one is available. */
  readonly surge: readonly string[];
  /** The boards that the rollout waits for. */
  readonly awaited: readonly BoardView[];
  /** Offline boards on which the new version was failing. */
  readonly failedAway: readonly BoardView[];
  /** The boards whose first pods of an untried version hold the update until they have run for a while. */
  readonly watched: readonly string[];
  /** How long the rollout waits for each offline board, counted from when the board went offline. */
  readonly timeoutMs: number;
  /** Time until the rollout stops waiting for an offline board, or for a pod that is starting. */
  readonly recheckMs: number | undefined;
}

/**
 * Chooses the boards to update now. Boards that were already offline are skipped, and updated when they return. A board
 * that went offline during its update counts as unavailable for `rolloutTimeoutMs`.
 */
export function planRollout(set: DaemonSet, boards: readonly BoardView[], rules: TurnRules, nowMs: number): Rollout {
  const wasBroken = ({ name }: BoardView) => rules.brokenBefore.has(name);
  const wanted = boards.filter((board) => board.placement === "run");
  const isBetweenPods = (board: BoardView) =>
    board.away && rules.isChanging(board) && board.live.every(({ spec }) => spec.nodeName === undefined);
  // Its new pod was Ready, but not yet for `minReadySeconds`.
  const isUnproven = (board: BoardView) =>
    board.away && rules.isChanging(board) && board.updated !== undefined && (set.spec.minReadySeconds ?? 0) > 0;
  const vanished = wanted.filter(
    (board) => (board.vanishedDuringUpdate && !wasBroken(board)) || isBetweenPods(board) || isUnproven(board),
  );
  const timeoutMs = rolloutTimeoutMs(vanished.length);
  const nothing = {
    turns: [],
    replace: [],
    surge: [],
    awaited: [],
    failedAway: [],
    watched: [],
    timeoutMs,
    recheckMs: undefined,
  };
  if (set.spec.updateStrategy.type !== "RollingUpdate") return nothing;

  const reachable = wanted.filter((board) => !board.away);
  const able = reachable.filter((board) => !isOutdated(board) || !rules.passesTurn(board));
  const outdated = new Set(able.filter((board) => isOutdated(board) && rules.mayReplace(board)));
  if (outdated.size === 0) return nothing;
  const awaited = vanished.filter((board) => board.awayMs < timeoutMs);
  const places = wanted.map((board) => toPlace(board, awaited.includes(board), wasBroken(board)));
  const failedAway = listFailedAway(places, nowMs).map(({ board }) => board);
  const limit = countTurns(maxConcurrentUpdates(set, rules, reachable.length), places, nowMs);
  const unready = places.filter(({ board }) => outdated.has(board) && !board.live.some(isPodReady));
  const { broken, inTurn, recheckMs } = chooseUnready(unready, places, limit, nowMs);

  const surges = wanted.every(({ target }) => canSurge(target.set)) && canSurge(set);
  const ready = Array.from(outdated).filter((board) => board.live.some(isPodReady));
  const undecidedMs = (board: BoardView) => (wasBroken(board) ? repairedInMs(board, nowMs) : 0);
  const working = new Set(ready.filter((board) => undecidedMs(board) === 0));
  // Pods that wait for `minReadySeconds` go first, so that no more boards are unavailable than the limit allows.
  const queue = surges
    ? [...working]
    : [...working].sort((one, other) => Number(one.available) - Number(other.available));
  const counted = able.filter((board) => !wasBroken(board));
  const arriving = new Set(Array.from(outdated, ({ target }) => target.hash));
  const workedWith = new Set(outdated.values().flatMap(({ live }) => live.map(readWorkedWith)));
  const isUntried = ({ target: { hash, isPinned } }: BoardView) =>
    !isPinned && !workedWith.has(hash) && !rules.isVouchedFor?.(hash);
  const unsettled = listUnsettled(counted, arriving, isUntried, nowMs);
  const hasUnpinnedInQueue = queue.some(({ target }) => !target.isPinned);
  // A board that an update has taken down holds its turn, also against the returns from an abandoned version.
  const holdsTurn = (board: BoardView) => board.target.isCurrent && rules.isChanging(board) && hasUnpinnedInQueue;
  // Boards may be on their way to different versions, as when some return from an abandoned one.
  const isStarting = (board: BoardView) =>
    rules.isChanging(board) && board.live.some((pod) => isUnreported(pod) || brokenInMs(pod, nowMs) !== 0);
  // A board that cannot take its next turn may still be in the middle of its last one.
  const passing = reachable.filter((board) => isOutdated(board) && rules.passesTurn(board));
  const stillStarting = passing.filter((board) => isStarting(board) && !board.live.some(isUnreported));
  const busy = surges
    ? counted.filter(isSurging).length + inTurn.filter((place) => !place.wasBroken).length
    : counted.filter(
        (board) => !working.has(board) && (isUnavailable(board, arriving) || isStarting(board) || holdsTurn(board)),
      ).length + stillStarting.length;
  const budget = Math.max(0, limit - busy - unsettled.length - new Set([...awaited, ...failedAway]).size);
  // A board that worked until its power cut also waits for those that are on their way to another version.
  const underway = reachable.filter(
    (board) => isStarting(board) || (rules.isChanging(board) && board.live.length === 0),
  );
  const restarting = surges ? [] : inTurn.filter((place) => !place.wasBroken && !rules.isChanging(place.board));
  const held = restarting.slice(Math.max(0, limit - underway.length - awaited.length));
  const unreadyNow = [...broken, ...inTurn].filter((place) => !held.includes(place));
  const next = [...unreadyNow.map(({ board }) => board), ...queue.slice(0, budget)];
  // A failed new pod is replaced only after its back-off.
  const turns = surges ? next.filter(({ pods, live }) => pods.length === live.length) : next;
  const begun = surges
    ? { turns, surge: turns.map(({ name }) => name) }
    : { turns, replace: turns.flatMap(({ live }) => live) };
  if (next.length === outdated.size) return { ...nothing, ...begun };
  const waitsMs = [
    ...awaited.map((board) => timeoutMs - board.awayMs),
    ...ready.map(undecidedMs).filter((ms) => ms > 0),
    ...unsettled.map(({ waitMs }) => waitMs),
    ...[...stillStarting, ...held.map(({ board }) => board)].flatMap(({ live }) =>
      live.flatMap((pod) => brokenInMs(pod, nowMs) || []),
    ),
  ];
  const watched = unsettled.flatMap(({ board }) => (isUntried(board) ? board.name : []));
  return { ...nothing, ...begun, awaited, failedAway, watched, recheckMs: shortestWaitMs([recheckMs, ...waitsMs]) };
}

/** Time until it is known whether the Ready pod of a broken board works, or is only between two crashes. */
function repairedInMs({ live }: BoardView, nowMs: number): number {
  return Math.min(...live.flatMap((pod) => steadyInMs(pod, repairedMs, nowMs) ?? []));
}

/** The first pods of a version keep their turns until one of them has settled. Returns the time left for each. */
function listUnsettled(
  boards: readonly BoardView[],
  arriving: ReadonlySet<string>,
  isUntried: (board: BoardView) => boolean,
  nowMs: number,
): { readonly board: BoardView; readonly waitMs: number }[] {
  return Array.from(arriving).flatMap((hash) => {
    const first = boards.flatMap((board) =>
      board.target.hash === hash && board.updated !== undefined && board.updatedAvailableInMs === 0
        ? { board, waitMs: settledInMs(board.updated, isUntried(board) ? watchMs : glanceMs, nowMs) }
        : [],
    );
    return first.some(({ waitMs }) => waitMs === 0) ? [] : first;
  });
}

function toPlace(board: BoardView, isAwaited: boolean, wasBroken: boolean): Place & { readonly board: BoardView } {
  const { target, updated, updatedAvailableInMs, pods, live, away } = board;
  // With `maxSurge`, a new pod may have failed beside the old one.
  const hasBegun = pods.some((pod) => versionOfPod(pod) === target.hash);
  return {
    board,
    version: target.hash,
    updated,
    old: hasBegun ? undefined : live[0],
    isProven: updatedAvailableInMs === 0,
    isAway: away,
    isAwaited,
    wasBroken,
  };
}

/**
 * Whether the board counts against `maxUnavailable`. A broken pod that waits for a later stage does not count: it
 * would block the first stage for ever, also if the new version repairs it.
 */
function isUnavailable(
  { available, updated, updatedAvailableInMs, target }: BoardView,
  arriving: ReadonlySet<string>,
): boolean {
  return updated === undefined ? !available : updatedAvailableInMs !== 0 && arriving.has(target.hash);
}

/** Whether the board runs another version than it should. */
export function isOutdated({ placement, live, updated, target }: BoardView): boolean {
  return (
    placement === "run" &&
    live.length > 0 &&
    updated === undefined &&
    target.set.spec.updateStrategy.type === "RollingUpdate"
  );
}

/** Whether new pods start beside old ones. This is impossible with host ports, because two pods cannot share one. */
export function canSurge({ spec }: DaemonSet): boolean {
  const { hostNetwork, containers } = spec.template.spec;
  const ports = containers.flatMap((container) => container.ports ?? []);
  const bindsHostPort = ports.some(({ hostPort = 0 }) => hostNetwork === true || hostPort > 0);
  return !bindsHostPort && !isZeroAmount(spec.updateStrategy.rollingUpdate?.maxSurge ?? 0);
}

/** Returns the set with a strategy that updates as many boards at a time, but ends each old pod first. */
export function withoutSurge(set: DaemonSet): DaemonSet {
  const { type, rollingUpdate } = set.spec.updateStrategy;
  if (rollingUpdate === undefined || !canSurge(set)) return set;
  const updateStrategy = { type, rollingUpdate: { maxSurge: 0, maxUnavailable: rollingUpdate.maxSurge } };
  return { ...set, spec: { ...set.spec, updateStrategy } };
}

/** Whether the board runs an old pod until the new one is available. */
export function isSurging({ updated, updatedAvailableInMs, live }: BoardView): boolean {
  return updated !== undefined && updatedAvailableInMs !== 0 && live.length > 1;
}

/** How many boards may be updated at the same time: at least one, even if both limits are 0 or cannot be used. */
function maxConcurrentUpdates(set: DaemonSet, rules: TurnRules, boardCount: number): number {
  const { maxSurge = 0, maxUnavailable = 1 } = set.spec.updateStrategy.rollingUpdate ?? {};
  const own = canSurge(set) ? maxSurge : maxUnavailable;
  const resolve = (share: IntOrString) => Math.max(1, resolvePercent(share, boardCount, "up") ?? 1);
  if (rules.maxUnavailable === undefined) return resolve(own);
  // The API fills in the default, so a limit of 1 does not show that anybody has chosen it.
  const isDefault = own === 1 && !canSurge(set);
  return isDefault ? resolve(rules.maxUnavailable) : Math.min(resolve(own), resolve(rules.maxUnavailable));
}
