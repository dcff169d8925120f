/**
 * Chooses the boards to update now. The limits apply to boards without a working pod, or, with `maxSurge`, to boards that
 * run an old and a new one.
 */

import type { DaemonSet } from "../../api/kinds/apps/daemon-set.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodReady } from "../../api/kinds/pod-state.ts";
import { type IntOrString, resolvePercent } from "../../api/meta/int-or-string.ts";
import { versionOfPod } from "../../api/rules/daemon-set/template-hash.ts";
import { isZeroAmount } from "../../api/validation/share.ts";
import { rolloutTimeoutMs } from "../boards-reached.ts";
import { shortestWaitMs } from "../earliest.ts";
import { chooseUnready, listFailedAway, type Place } from "../unready-pods.ts";
import type { BoardView, DaemonSetRules } from "./board-view.ts";

export interface Rollout {
  /** Pods of older templates to delete now. */
  readonly replace: readonly Pod[];
  /** Boards that get a new pod beside the old one. The old pod is deleted once the new one is available. */
  readonly surge: readonly string[];
  /** The boards that the rollout waits for. */
  readonly awaited: readonly BoardView[];
  /** Offline boards on which the new version was failing. */
  readonly failedAway: readonly BoardView[];
  /** How long the rollout waits for each offline board, counted from when the board went offline. */
  readonly timeoutMs: number;
  /** Time until the rollout stops waiting for an offline board, or for an old pod that is starting. */
  readonly recheckMs: number | undefined;
}

/**
 * Chooses the boards to update now. Boards that were already offline are skipped, and updated when they return. A board
 * that went offline during its update counts as unavailable for `rolloutTimeoutMs`.
 */
export function planRollout(
  set: DaemonSet,
  boards: readonly BoardView[],
  gate: DaemonSetRules | undefined,
  nowMs: number,
): Rollout {
  const wanted = boards.filter((board) => board.placement === "run");
  const vanished = wanted.filter((board) => board.vanishedDuringUpdate);
  const timeoutMs = rolloutTimeoutMs(vanished.length);
  const nothing = { replace: [], surge: [], awaited: [], failedAway: [], timeoutMs, recheckMs: undefined };
  if (set.spec.updateStrategy.type !== "RollingUpdate") return nothing;

  const reachable = wanted.filter((board) => !board.away);
  const outdated = new Set(reachable.filter((board) => isOutdated(board) && (gate?.mayReplace(board) ?? true)));
  if (outdated.size === 0) return nothing;
  const awaited = vanished.filter((board) => board.awayMs < timeoutMs);
  const places = wanted.map((board) => toPlace(board, awaited.includes(board)));
  const failedAway = listFailedAway(places, nowMs).map(({ board }) => board);
  const limit = maxConcurrentUpdates(set, gate, reachable.length);
  const unready = places.filter(({ board }) => outdated.has(board) && !board.live.some(isPodReady));
  const { broken, inTurn, recheckMs } = chooseUnready(unready, places, limit, nowMs);

  const surges = wanted.every(({ target }) => canSurge(target.set)) && canSurge(set);
  const working = Array.from(outdated).filter((board) => board.live.some(isPodReady));
  // Pods that wait for `minReadySeconds` go first, so that no more boards are unavailable than the limit allows.
  const queue = surges ? working : working.toSorted((one, other) => Number(one.available) - Number(other.available));
  const busy = surges
    ? reachable.filter(isSurging).length + inTurn.length
    : listUnavailable(reachable, Array.from(outdated)).filter((board) => !working.includes(board)).length;
  const budget = Math.max(0, limit - busy - new Set([...awaited, ...failedAway]).size);
  const next = [...[...broken, ...inTurn].map(({ board }) => board), ...queue.slice(0, budget)];
  const begun = surges
    ? // A failed new pod is replaced only after its back-off.
      { surge: next.filter(({ pods, live }) => pods.length === live.length).map(({ name }) => name) }
    : { replace: next.flatMap((board) => board.live) };
  if (next.length === outdated.size) return { ...nothing, ...begun };
  const waitsMs = awaited.map((board) => timeoutMs - board.awayMs);
  return { ...nothing, ...begun, awaited, failedAway, recheckMs: shortestWaitMs([recheckMs, ...waitsMs]) };
}

function toPlace(board: BoardView, isAwaited: boolean): Place & { readonly board: BoardView } {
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
  };
}

/**
 * Lists the boards that count against `maxUnavailable`. A broken pod that waits for a later stage does not count: it
 * would block the first stage for ever, also if the new version repairs it.
 */
function listUnavailable(boards: readonly BoardView[], outdated: readonly BoardView[]): readonly BoardView[] {
  const arriving = new Set(outdated.map(({ target }) => target.hash));
  return boards.filter(({ available, updated, updatedAvailableInMs, target }) =>
    updated === undefined ? !available : updatedAvailableInMs !== 0 && arriving.has(target.hash),
  );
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
function maxConcurrentUpdates(set: DaemonSet, gate: DaemonSetRules | undefined, boardCount: number): number {
  const { maxSurge = 0, maxUnavailable = 1 } = set.spec.updateStrategy.rollingUpdate ?? {};
  const own = canSurge(set) ? maxSurge : maxUnavailable;
  const resolve = (share: IntOrString) => Math.max(1, resolvePercent(share, boardCount, "up") ?? 1);
  if (gate?.maxUnavailable === undefined) return resolve(own);
  // The API fills in the default, so a limit of 1 does not show that anybody has chosen it.
  const isDefault = own === 1 && !canSurge(set);
  return isDefault ? resolve(gate.maxUnavailable) : Math.min(resolve(own), resolve(gate.maxUnavailable));
}
