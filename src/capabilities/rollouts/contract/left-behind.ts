/** The boards that a DaemonSet's rollout has gone past, each with its reason. Pure. */

import type { z } from "zod";
import type { DaemonSet } from "#api/kinds/apps/daemon-set.ts";
import type { RefusedBoard } from "#api/kinds/apps/daemon-set-boards.ts";
import type { Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive, isPodFinished, isPodReady } from "#api/kinds/pod-state.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { define, definitionPrefix, requiredText, text } from "#api/meta/schema.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { readBoardPins } from "#api/rules/daemon-set/board-pins.ts";
import { decidePlacement } from "#api/rules/daemon-set/placement.ts";
import { templateHash, versionOfPod } from "#api/rules/daemon-set/template-hash.ts";
import { isFailing } from "#api/rules/pod-health.ts";
import { isOnOfflineBoard } from "#api/rules/unheard-boards.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { type Readiness, readNextVersionReadiness } from "./next-version.ts";
import { explainBusyPod, hasPassedTurn } from "./not-now.ts";
import { isNoticePod } from "./notice-pod.ts";

/** Each reason, in the words that people read. */
const reasonWords = {
  Pinned: "pinned",
  FailedHere: "failed here",
  DidNotWork: "did not work before",
  LacksValue: "lacks a value",
  Refused: "its new pod is refused",
  CannotFetch: "cannot fetch",
  Busy: "busy",
  Offline: "offline",
} as const;
type LeftBehindReason = keyof typeof reasonWords;

/** The answers to an announced version with which a board passes its turn on. With the others, it is waited for. */
const passingAnswers: Partial<Record<Readiness["reason"], LeftBehindReason>> = {
  FetchFailed: "CannotFetch",
  FetchDelayed: "CannotFetch",
};

export const leftBehindSchema = define(
  `${definitionPrefix.bramble}.LeftBehindBoard`,
  "A board on which the current version does not run, and which the rollout has gone past.",
  // The reason is text, so that a release can read the reasons of a later one.
  { board: requiredText, reason: requiredText, message: text },
  {
    reason: `One of ${Object.keys(reasonWords).join(", ")}.`,
    message: "The cause, if the reason does not say it all.",
  },
);

export interface LeftBehind extends z.infer<typeof leftBehindSchema> {
  readonly reason: LeftBehindReason;
}
export type Hindrance = Omit<LeftBehind, "board">;

export interface LeftBehindFacts {
  readonly set: DaemonSet;
  /** Undefined for a user who may not list them. The boards are then those with a pod, and the pod shows which are away. */
  readonly nodes: readonly Node[] | undefined;
  /** The pods that the DaemonSet controls. */
  readonly pods: readonly Pod[];
  /** The failures in the DaemonSet's RolloutState, if it has one. */
  readonly failures?: readonly Failure[] | undefined;
  readonly nowMs: number;
  isAway(node: Node): boolean;
}

interface Failure {
  readonly version: string;
  readonly member: string;
  readonly cause: string;
}

/** Lists the boards that were left behind, by name. A board that only waits for its turn or its stage is not one. */
export function listLeftBehind({ set, nodes, pods, failures = [], nowMs, isAway }: LeftBehindFacts): LeftBehind[] {
  const version = templateHash(set);
  const byBoard = Map.groupBy(
    pods.filter((pod) => (isPodActive(pod) || hasPassedTurn(pod)) && !isNoticePod(pod)),
    boardOfPod,
  );
  const broken = new Set(set.status.boards?.broken);
  const changing = new Set(set.status.boards?.changing?.map(({ name }) => name));
  const refusals = readRefusals(set);
  const pins = readBoardPins(set);
  const causes = new Map(failures.filter((each) => each.version === version).map((each) => [each.member, each.cause]));

  // Lasting reasons come before `Offline`, so that a board with a weak link does not change the list.
  function findHindrance(name: string, isOffline: boolean): Hindrance | undefined {
    const own = byBoard.get(name) ?? [];
    const wanted = pins.get(name)?.version ?? version;
    const current = own.find((pod) => versionOfPod(pod) === wanted);
    const works = (pod: Pod) => isConditionTrue(pod.status.conditions, "ContainersReady") && !isFailing(pod, nowMs);
    if (causes.has(name) && !pins.has(name)) return { reason: "FailedHere", message: causes.get(name) };
    if (current !== undefined && works(current)) return undefined;
    const obstacle = current === undefined ? findTurnObstacle(own[0], wanted, refusals.get(name)) : undefined;
    if (obstacle !== undefined) return obstacle;
    if (broken.has(name) && !own.some(works)) return { reason: "DidNotWork" };
    if (current !== undefined && changing.has(name) && isFailing(current, nowMs)) return { reason: "FailedHere" };
    return current === undefined && isOffline ? { reason: "Offline" } : undefined;
  }

  /** Comes last, because a pinned board is judged by its own version, and its trouble says more than its pin. */
  function findPin(name: string): Hindrance | undefined {
    const pin = pins.get(name);
    const hasCurrent = pin?.version === version || byBoard.get(name)?.some((pod) => versionOfPod(pod) === version);
    return pin === undefined || hasCurrent ? undefined : { reason: "Pinned", message: `since ${pin.since}` };
  }

  const boards =
    nodes
      ?.filter((node) => decidePlacement(set, node) === "run")
      .map((node) => ({ board: node.metadata.name, isOffline: isAway(node) })) ??
    Array.from(broken.union(new Set(byBoard.keys())), (board = "") => ({
      board,
      isOffline: byBoard.get(board)?.some(isOnOfflineBoard) ?? false,
    }));
  return boards
    .flatMap(({ board, isOffline }) => {
      const hindrance = findHindrance(board, isOffline) ?? findPin(board);
      return hindrance === undefined ? [] : { board, ...hindrance };
    })
    .sort((one, other) => (one.board < other.board ? -1 : 1));
}

/**
 * Whether the current version is Ready on some boards, and all others were left behind or are `away`. It needs no
 * Nodes, which a namespace's user may not list.
 */
export function hasReachedOtherBoards(
  { set, pods }: Pick<LeftBehindFacts, "set" | "pods">,
  behind: readonly LeftBehind[],
  away: readonly string[],
): boolean {
  const version = templateHash(set);
  const own = pods.filter((pod) => !isPodFinished(pod) && !isNoticePod(pod));
  const { desiredNumberScheduled: reachable, updatedNumberScheduled: updated = 0, observedGeneration } = set.status;
  const ready = own.filter((pod) => isPodActive(pod) && isPodReady(pod));
  const done = ready.filter((pod) => versionOfPod(pod) === version);
  // The old pod of a board that is away may stay Ready for a while. It holds nothing up once all others are updated.
  const idle = observedGeneration === set.metadata.generation && updated >= reachable ? ready : done;
  const settled = new Set([...idle.map(boardOfPod), ...behind.map(({ board }) => board), ...away]);
  // The count is for the boards that have no pod just now. It leaves out those that are away.
  const isComplete = settled.size - away.length >= reachable;
  return done.length > 0 && isComplete && own.every((pod) => settled.has(boardOfPod(pod)));
}

/** Returns why a board that runs `old` cannot take its turn for `version`. The next board then gets the turn. */
export function findTurnObstacle(
  old: Pod | undefined,
  version: string,
  refusal: RefusedBoard | undefined,
): Hindrance | undefined {
  if (old === undefined) return undefined;
  if (refusal !== undefined)
    return { reason: refusal.reason === "ValuesMissing" ? "LacksValue" : "Refused", message: refusal.message };
  const answer = readNextVersionReadiness(old, version);
  const reason = answer && passingAnswers[answer.reason];
  if (reason !== undefined) return { reason, message: answer?.message };
  const busy = explainBusyPod(old);
  return busy === undefined ? undefined : { reason: "Busy", message: busy };
}

/** Returns the refusals by board. Empty while the status may be about an earlier template. */
export function readRefusals({ metadata, status }: DaemonSet): ReadonlyMap<string, RefusedBoard> {
  const refused = status.observedGeneration === metadata.generation ? status.boards?.refused : undefined;
  return new Map(refused?.map((refusal) => [refusal.name, refusal]));
}

export function describeHindrance({ reason, message }: Hindrance): string {
  return message === undefined ? reasonWords[reason] : `${reasonWords[reason]}: ${message}`;
}

/** Returns one line of limited length, such as `did not work before: b3; offline: b7, b8`. */
export function summarizeLeftBehind(boards: readonly LeftBehind[]): string {
  const groups = Map.groupBy(boards, ({ reason }) => reason);
  return Array.from(
    groups,
    ([reason, own]) => `${reasonWords[reason]}: ${formatBoardNames(own.map(({ board }) => board))}`,
  ).join("; ");
}
