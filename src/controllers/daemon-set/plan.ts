/** One pod per matching board, replaced board by board. Pure: the same snapshot always yields the same plan. */

import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { DaemonSetStatus } from "#api/kinds/apps/daemon-set-spec.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodReady, isTerminating } from "#api/kinds/pod-state.ts";
import type { PodTemplateSpec } from "#api/kinds/pod-template.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import { endsWritersFirst } from "#api/rules/one-writer.ts";
import type { SuccessorWait } from "#api/rules/successor-wait.ts";
import { unreachable } from "#lib/assert.ts";
import { judgePasts, listBrokenBefore, type Pasts, readPasts, withTurnsBegun } from "./board-pasts.ts";
import {
  type BoardView,
  buildBoardViews,
  createTargetSelector,
  type DaemonSetRules,
  type Times,
} from "./board-view.ts";
import { withoutHeldPins } from "./pinned-turns.ts";
import { canSurge, isOutdated, isSurging, planRollout, withoutSurge } from "./rollout.ts";
import { daemonSetStatus, withBoardRecords } from "./status.ts";
import { chooseReturns, listUnstarted } from "./stranded-boards.ts";

export interface DaemonSetSnapshot extends Times {
  readonly set: DaemonSet;
  readonly nodes: readonly Node[];
  /** Pods that the set controls. */
  readonly pods: readonly Pod[];
  /** The remaining back-off of each board before its failed pod is replaced, to avoid recreating it in a tight loop. */
  readonly failedPodsWaitMs: ReadonlyMap<string, number>;
  /** The pasts in this leader's last plan. Without them, those in the status apply, whose writes may lag. */
  readonly pasts?: Pasts | undefined;
  /** The boards on which the successor could not start, by name. */
  readonly refusals?: ReadonlyMap<string, SuccessorWait>;
  readonly gate?: DaemonSetRules | undefined;
  /** Returns the pod template of an earlier version, for boards that a staged rollout keeps on that version. */
  readonly templateOf?: (version: string) => PodTemplateSpec | undefined;
}

export interface DaemonSetPlan {
  readonly hash: string;
  readonly boards: readonly BoardView[];
  readonly pasts: Pasts;
  /** Boards whose update begins with this plan. */
  readonly turns: readonly BoardView[];
  /** The boards whose first pods of a version hold the update. */
  readonly watched: readonly string[];
  /** Boards that have lost their working pod, and have no pod yet, or one that fails. */
  readonly unstarted: readonly BoardView[];
  /** Boards that need a pod. */
  readonly create: readonly string[];
  readonly remove: readonly Pod[];
  /** Boards on which one of the removed pods had failed. */
  readonly failed: readonly string[];
  readonly status: DaemonSetStatus;
  /** Time until the next reconcile, even if nothing changes. */
  readonly recheckMs: number | undefined;
}

export function planDaemonSet(snapshot: DaemonSetSnapshot): DaemonSetPlan {
  const { nodes, pods, gate, templateOf, refusals = new Map(), nowMs } = snapshot;
  const hash = templateHash(snapshot.set);
  const viewBoards = (returns?: ReadonlyMap<string, string>) =>
    buildBoardViews(createTargetSelector(snapshot.set, hash, gate, templateOf, returns), nodes, pods, snapshot);
  const asWanted = viewBoards();
  const known = snapshot.pasts ?? readPasts(snapshot.set.status.boards);
  const isKept = ([, version]: readonly [string, string]) => templateOf?.(version) !== undefined;
  const returns = new Map(chooseReturns(asWanted.boards, known, refusals, nowMs).entries().filter(isKept));
  const { boards, withoutBoard } = returns.size === 0 ? asWanted : viewBoards(returns);
  // A board where a version has failed returns to the good one, whatever the template says.
  const versions = [...pods, ...new Set(boards.map(({ target }) => target.set.spec.template))];
  const set = endsWritersFirst(snapshot.set, versions) ? withoutSurge(snapshot.set) : snapshot.set;
  const passesTurn = (board: BoardView) =>
    !returns.has(board.name) && (refusals.has(board.name) || gate?.passesTurn(board) === true);
  const waiting = boards.filter((board) => isOutdated(board) && !board.away && !passesTurn(board));
  const judged = judgePasts(boards, {
    status: set.status,
    remembered: snapshot.pasts,
    waiting,
    current: hash,
    isUnderTest: (version) => gate?.isUnderTest(version) === true,
    nowMs,
  });
  const brokenBefore = listBrokenBefore(judged.pasts);
  const create: string[] = [];
  const failed: string[] = [];
  // The pod garbage collector removes bound pods of boards that no longer exist.
  const remove = withoutBoard.filter((pod) => pod.spec.nodeName === undefined);
  const waitsMs = boards
    .flatMap((board) => [board.availableInMs ?? 0, board.updatedAvailableInMs ?? 0])
    .filter((ms) => ms > 0)
    .concat(judged.waitsMs);

  for (const board of boards) {
    switch (board.placement) {
      case "run": {
        if (board.pods.length === 0 && !board.away) create.push(board.name);
        // An old pod that does not work is of no use beside its successor.
        const isSpent = brokenBefore.has(board.name) && board.updated !== undefined;
        const kept = isSpent ? [board.updated] : choosePodsToKeep(board, canSurge(set));
        remove.push(...board.live.filter((pod) => !kept.includes(pod)));
        const waitMs = snapshot.failedPodsWaitMs.get(board.name) ?? 0;
        const finished = finishedPods(board).filter(
          (pod) => !gate?.keepsFinished(board, pod, brokenBefore.has(board.name)),
        );
        if (finished.length > 0 && waitMs > 0) waitsMs.push(waitMs);
        else if (finished.length > 0) {
          failed.push(board.name);
          remove.push(...finished);
        }
        break;
      }
      case "keep":
        // A running pod may stay, but no new one starts.
        remove.push(...finishedPods(board));
        break;
      case "evict":
        remove.push(...board.pods);
        break;
      default:
        unreachable(board.placement);
    }
  }
  const mayReplace = (board: BoardView) => gate?.mayReplace(board) ?? true;
  const isChanging = ({ name }: BoardView) => judged.pasts.get(name)?.type === "changing";
  const rules = {
    brokenBefore,
    isChanging,
    passesTurn,
    mayReplace,
    maxUnavailable: gate?.maxUnavailable,
    isVouchedFor: gate?.isVouchedFor,
  };
  const rollout = planRollout(set, withoutHeldPins(boards, waiting, judged.pasts, nowMs), rules, nowMs);
  const pasts = withTurnsBegun(judged.pasts, rollout.turns, nowMs);
  remove.push(...rollout.replace);
  create.push(...rollout.surge);
  if (rollout.recheckMs !== undefined) waitsMs.push(rollout.recheckMs);
  return {
    hash,
    boards,
    pasts,
    turns: rollout.turns,
    watched: rollout.watched,
    unstarted: listUnstarted(boards, judged.pasts, nowMs),
    create,
    remove: Array.from(new Set(remove)).filter((pod) => !isTerminating(pod)),
    failed,
    status: withBoardRecords(daemonSetStatus(set, boards, rollout, nowMs), pasts, refusals),
    recheckMs: waitsMs.length === 0 ? undefined : Math.min(...waitsMs),
  };
}

/** Chooses the pods to keep on a board: one pod, or during a surge the new pod and one old pod. */
function choosePodsToKeep(board: BoardView, surges: boolean): readonly (Pod | undefined)[] {
  const { updated, live } = board;
  if (!surges || updated === undefined || !isSurging(board)) return [choosePodToKeep(updated, live)];
  // A later pod is of a version that was given up. It stays only while the board has nothing else that works.
  const old = live.filter((pod, index) => pod !== updated && (index < live.indexOf(updated) || !isPodReady(updated)));
  return [updated, choosePodToKeep(undefined, old)];
}

/** Chooses one pod to keep. Prefers a Ready pod, then one with the current template. */
function choosePodToKeep(updated: Pod | undefined, live: readonly Pod[]): Pod | undefined {
  if (updated !== undefined && isPodReady(updated)) return updated;
  return live.find(isPodReady) ?? updated ?? live[0];
}

function finishedPods(board: BoardView): readonly Pod[] {
  return board.pods.filter((pod) => !isTerminating(pod) && !board.live.includes(pod));
}
