/** One pod per matching board, replaced board by board. Pure: the same snapshot always yields the same plan. */
import type { DaemonSet } from "../../api/kinds/apps/daemon-set.ts";
import type { DaemonSetStatus } from "../../api/kinds/apps/daemon-set-spec.ts";
import type { Node } from "../../api/kinds/node.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { isPodReady, isTerminating } from "../../api/kinds/pod-state.ts";
import { templateHash, versionOfPod } from "../../api/rules/daemon-set/template-hash.ts";
import { isNoticePod } from "../../capabilities/rollouts/contract/notice-pod.ts";
import { wentBackReason } from "../../capabilities/rollouts/contract/trial.ts";
import { type Annotating, annotationsFor } from "../../capabilities/rollouts/leader/daemon-set/fetch-first.ts";
import { type Notice, planNotice } from "../../capabilities/rollouts/leader/daemon-set/notice.ts";
import type { Gate } from "../../capabilities/rollouts/leader/stages/gate.ts";
import { unreachable } from "../../lib/assert.ts";
import { type BoardView, type Times, viewBoards } from "./board-view.ts";
import { canSurge, isSurging, planRollout } from "./rollout.ts";
import { daemonSetStatus } from "./status.ts";
import { type Staging, type Target, targetsOf } from "./targets.ts";

export interface DaemonSetSnapshot extends Times {
  readonly set: DaemonSet;
  readonly nodes: readonly Node[];
  /** Pods that the set controls. */
  readonly pods: readonly Pod[];
  /** How much longer each board keeps its failed pod, so that a pod that cannot run is not recreated in a loop. */
  readonly failedPodsWaitMs: ReadonlyMap<string, number>;
  readonly staging?: Staging | undefined;
}

export interface DaemonSetPlan {
  readonly hash: string;
  /** Boards that need a pod. */
  readonly create: readonly string[];
  /** The versions of all boards, by their names. */
  readonly targets: ReadonlyMap<string, Target>;
  readonly remove: readonly Pod[];
  readonly annotate: readonly Annotating[];
  /** The pod that is to show a failed download; it exists already if `pod` is given. */
  readonly notice: Notice | undefined;
  /** Boards on which one of the removed pods had failed. */
  readonly failed: readonly string[];
  readonly status: DaemonSetStatus;
  /** Time until the next reconcile, even if nothing changes. */
  readonly recheckMs: number | undefined;
}

export function planDaemonSet(snapshot: DaemonSetSnapshot): DaemonSetPlan {
  const { set, nodes, staging } = snapshot;
  const gate = staging?.gate;
  const pods = snapshot.pods.filter((pod) => !isNoticePod(pod));
  const hash = templateHash(set);
  const { boards, withoutBoard } = viewBoards(targetsOf(set, hash, staging), nodes, pods, snapshot);
  const create: string[] = [];
  const failed: string[] = [];
  // The pod garbage collector removes bound pods of boards that no longer exist.
  const remove = withoutBoard.filter((pod) => pod.spec.nodeName === undefined);
  const waitsMs = boards
    .flatMap((board) => [board.availableInMs ?? 0, board.updatedAvailableInMs ?? 0])
    .filter((ms) => ms > 0);

  for (const board of boards) {
    switch (board.placement) {
      case "run": {
        if (board.pods.length === 0 && !board.away) create.push(board.name);
        remove.push(...board.live.filter((pod) => !keepers(board, canSurge(set)).includes(pod)));
        const waitMs = snapshot.failedPodsWaitMs.get(board.name) ?? 0;
        const finished = finishedPods(board).filter((pod) => !awaitsVerdict(board, pod, gate));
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
  const rollout = planRollout(set, boards, gate);
  const notices = snapshot.pods.filter(isNoticePod);
  const notice = planNotice(boards, notices);
  remove.push(...notices.filter((pod) => pod !== notice?.pod));
  remove.push(...rollout.replace);
  create.push(...rollout.surge);
  if (rollout.recheckMs !== undefined) waitsMs.push(rollout.recheckMs);
  const removed = new Set(remove);
  return {
    hash,
    create,
    targets: new Map(boards.map(({ name, target }) => [name, target])),
    remove: Array.from(removed).filter((pod) => !isTerminating(pod)),
    annotate: boards
      .flatMap((board) => annotationsFor(board, gate))
      .filter(({ pod }) => isTerminating(pod) || !removed.has(pod)),
    notice,
    failed,
    status: daemonSetStatus(set, boards, rollout, snapshot.nowMs),
    recheckMs: waitsMs.length === 0 ? undefined : Math.min(...waitsMs),
  };
}

/** Of several live pods on a board, those to keep: one, or an old one beside the new one that will replace it. */
function keepers(board: BoardView, surges: boolean): readonly (Pod | undefined)[] {
  const { updated, live } = board;
  if (!surges || !isSurging(board)) return [keeper(updated, live)];
  const old = live.filter((pod) => pod !== updated);
  return [updated, keeper(undefined, old)];
}

/** Prefers a working pod, then one with the current template. */
function keeper(updated: Pod | undefined, live: readonly Pod[]): Pod | undefined {
  if (updated !== undefined && isPodReady(updated)) return updated;
  return live.find(isPodReady) ?? updated ?? live[0];
}

function finishedPods(board: BoardView): readonly Pod[] {
  return board.pods.filter((pod) => !isTerminating(pod) && !board.live.includes(pod));
}

function awaitsVerdict({ name }: BoardView, pod: Pod, gate: Gate | undefined): boolean {
  return pod.status.reason === wentBackReason && gate?.awaitsVerdict(name, versionOfPod(pod)) === true;
}
