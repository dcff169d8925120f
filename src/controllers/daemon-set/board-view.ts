/** What a DaemonSet has on each board, and the version that it should have there. Pure. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import type { IntOrString } from "#api/meta/int-or-string.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { decidePlacement, type Placement } from "#api/rules/daemon-set/placement.ts";
import { hashLabel } from "#api/rules/daemon-set/template-hash.ts";
import { provenInMs } from "#api/rules/pod-health.ts";
import { memoize } from "#lib/memoize.ts";
import { availableInMs } from "../pod-availability.ts";

export interface BoardView {
  readonly name: string;
  readonly node: Node;
  readonly target: Target;
  readonly placement: Placement;
  /** Whether the board is not Ready. Such a board is skipped, and gets its pod or update when it returns. */
  readonly away: boolean;
  /** How long the board has been not Ready; 0 if it is Ready. */
  readonly awayMs: number;
  /** Every pod of the set that is bound to the board or will be, the oldest first. */
  readonly pods: readonly Pod[];
  /** The board's pods that have not ended and are not being deleted. */
  readonly live: readonly Pod[];
  /** The oldest live pod that has the board's target version. */
  readonly updated: Pod | undefined;
  /**
   * Milliseconds until `updated` is available if it stays ready: 0 when it is, undefined while it is not ready. A pod that
   * keeps crashing must first run steadily.
   */
  readonly updatedAvailableInMs: number | undefined;
  readonly available: boolean;
  /** Milliseconds until a ready pod becomes available, if there is one. */
  readonly availableInMs: number | undefined;
  /**
   * Whether the board went offline during its own update, which may have been the cause. Only such offline boards count
   * as unavailable.
   */
  readonly vanishedDuringUpdate: boolean;
}

export interface Target {
  readonly hash: string;
  /** The DaemonSet with that version's template. */
  readonly set: DaemonSet;
  readonly isCurrent: boolean;
  /** Whether a person has chosen this version for the board, which then takes no part in rollouts. */
  readonly isPinned: boolean;
}

type TargetOf = (node: Node, pods: readonly Pod[]) => Target;

/** The rules with which a staged rollout limits the replacement of a DaemonSet's pods. */
export interface DaemonSetRules {
  /** The version to which the board is pinned. Its revision may be gone only while the board has a pod of it. */
  pinnedVersionOf?(node: Node): string | undefined;
  /** The version that a board without a pin should run. `live` are the board's pods that have not ended. */
  versionFor(node: Node, live: readonly Pod[]): string;
  /** How many boards switch at once, instead of the DaemonSet's default. */
  readonly maxUnavailable?: IntOrString | undefined;
  /** Whether the old pods of this outdated board may be replaced now. */
  mayReplace(board: BoardView): boolean;
  /** Whether this outdated board cannot take its turn, which then goes to the next. */
  passesTurn(board: BoardView): boolean;
  /** Whether a staged rollout has begun with this version, and has not found it good. */
  isUnderTest(version: string): boolean;
  /** Whether stages test this version, or a rollout has found it good. Its first pod then need not be watched. */
  readonly isVouchedFor?: ((version: string) => boolean) | undefined;
  /** Whether a pod that has ended must stay for now. */
  keepsFinished(board: BoardView, pod: Pod, wasBroken: boolean): boolean;
}

export interface Times {
  readonly nowMs: number;
  /** How long each offline board has been not Ready, by name. */
  readonly awayMs: ReadonlyMap<string, number>;
}

/** Returns the state of each board, sorted by name, and the pods whose board no longer exists. */
export function buildBoardViews(
  targetOf: TargetOf,
  nodes: readonly Node[],
  pods: readonly Pod[],
  { nowMs, awayMs }: Times,
): { readonly boards: readonly BoardView[]; readonly withoutBoard: readonly Pod[] } {
  const byBoard = Map.groupBy(pods, boardOfPod);
  const boards = sortNodesByName(nodes).map((node) =>
    buildBoardView(targetOf, node, byBoard.get(node.metadata.name)?.sort(compareByAge) ?? [], { nowMs, awayMs }),
  );
  const known = new Set(nodes.map((node) => node.metadata.name));
  const withoutBoard = pods.filter((pod) => !known.has(boardOfPod(pod) ?? ""));
  return { boards, withoutBoard };
}

const sortNodesByName = memoize((nodes: readonly Node[]) =>
  nodes.toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1)),
);

function buildBoardView(targetOf: TargetOf, node: Node, pods: readonly Pod[], times: Times): BoardView {
  const target = targetOf(node, pods);
  const { set, hash } = target;
  const live = pods.filter((pod) => !isPodFinished(pod) && !isTerminating(pod));
  const updated = live.find((pod) => pod.metadata.labels?.[hashLabel] === hash);
  const waitMs = (pod: Pod) => availableInMs(pod, set.spec.minReadySeconds ?? 0, times.nowMs);
  const waits = live.flatMap((pod) => waitMs(pod) ?? []);
  const away = !isNodeReady(node);
  return {
    name: node.metadata.name,
    node,
    target,
    placement: decidePlacement(set, node),
    away,
    awayMs: times.awayMs.get(node.metadata.name) ?? 0,
    pods,
    live,
    updated,
    updatedAvailableInMs: updated && provenInMs(updated, waitMs(updated), times.nowMs),
    available: waits.includes(0),
    availableInMs: waits.includes(0) || waits.length === 0 ? undefined : Math.min(...waits),
    vanishedDuringUpdate: away && pods.some((pod) => isMidUpdate(pod, hash)),
  };
}

/**
 * Whether the pod is in the middle of an update: an old pod that is terminating, or a new one that was never seen to be
 * ready.
 */
function isMidUpdate(pod: Pod, hash: string): boolean {
  const isCurrent = pod.metadata.labels?.[hashLabel] === hash;
  if (isTerminating(pod)) return !isCurrent;
  const hasRun = isPodReady(pod) || isConditionTrue(pod.status.conditions, "ContainersReady");
  return isCurrent && pod.spec.nodeName !== undefined && !hasRun;
}

function compareByAge(a: Pod, b: Pod): number {
  const left = `${a.metadata.creationTimestamp ?? ""} ${a.metadata.name}`;
  const right = `${b.metadata.creationTimestamp ?? ""} ${b.metadata.name}`;
  return left < right ? -1 : left > right ? 1 : 0;
}

/**
 * Returns a function that picks each board's version. Falls back to the current one if a revision is gone. `returns` has
 * the versions of stranded boards.
 */
export function createTargetSelector(
  set: DaemonSet,
  hash: string,
  gate: DaemonSetRules | undefined,
  templateOf: (version: string) => PodTemplateSpec | undefined = () => undefined,
  returns: ReadonlyMap<string, string> = new Map(),
): TargetOf {
  const current = { hash, set, isCurrent: true, isPinned: false };
  if (gate === undefined && returns.size === 0) return () => current;
  const known = new Map<string, Target>([[hash, current]]);
  const pinned = new Map<string, Target>();
  const findTarget = (version: string): Target | undefined => {
    const template = known.has(version) ? undefined : templateOf(version);
    if (template !== undefined)
      known.set(version, {
        ...current,
        hash: version,
        set: { ...set, spec: { ...set.spec, template } },
        isCurrent: false,
      });
    return known.get(version);
  };
  const findPinned = (version: string): Target => {
    const isCurrent = version === hash;
    return pinned.getOrInsertComputed(version, () => ({
      hash: version,
      set: findTarget(version)?.set ?? set,
      isCurrent,
      isPinned: true,
    }));
  };
  return (node, pods) => {
    const pin = gate?.pinnedVersionOf?.(node);
    if (pin !== undefined) return findPinned(pin);
    const live = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod));
    return findTarget(returns.get(node.metadata.name) ?? gate?.versionFor(node, live) ?? hash) ?? current;
  };
}
