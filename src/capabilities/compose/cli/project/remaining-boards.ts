/** Finds the boards and pods for which a project's commands do not wait, because an update goes past them. */
import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { findUnheardBoards } from "#api/requests/ending-pods.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { templateHash } from "#api/rules/daemon-set/template-hash.ts";
import {
  findTurnObstacle,
  hasReachedOtherBoards,
  type LeftBehind,
  listLeftBehind,
  readRefusals,
} from "#capabilities/rollouts/contract/left-behind.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import type { DataWorkload } from "../../contract/workload-data.ts";

export interface RemainingBoards {
  /** The boards whose trouble says nothing about the version. */
  readonly excused: readonly LeftBehind[];
  /** Whether the version is Ready on all others. */
  readonly restIsDone: boolean;
}

const none: RemainingBoards = { excused: [], restIsDone: false };

/** `pods` are the workload's own. No board is excused if the service works nowhere. */
export async function findRemainingBoards(
  session: ObjectSession,
  { object }: Pick<DataWorkload, "object">,
  pods: readonly Pod[],
): Promise<RemainingBoards> {
  const set = daemonSetResource.schema.safeParse(object).data;
  if (set === undefined) return none;
  const facts = { set, pods, nodes: undefined, nowMs: session.io.nowMs(), isAway: () => false };
  const excused = listLeftBehind(facts).filter(({ reason }) => reason !== "FailedHere");
  if (excused.length === 0) return none;
  const away = await findUnheardBoards(session, pods);
  const hopeless = new Set([...away, ...(set.status.boards?.broken ?? [])]);
  const restIsDone = hasReachedOtherBoards(facts, excused, away);
  const mayWork = pods.some((pod) => isPodActive(pod) && !hopeless.has(boardOfPod(pod) ?? ""));
  return restIsDone || mayWork ? { excused, restIsDone } : none;
}

/** Returns why a restart leaves the workload's old pod running for now; undefined if the pod will end. */
export function findRestartObstacle({ object }: DataWorkload, pod: Pod): LeftBehind | undefined {
  const board = pod.spec.nodeName ?? "";
  if (readBoardPins(object).has(board)) return { board, reason: "Pinned" };
  const set = daemonSetResource.schema.safeParse(object).data;
  const obstacle = findTurnObstacle(pod, set ? templateHash(set) : "", set && readRefusals(set).get(board));
  return obstacle && { board, ...obstacle };
}
