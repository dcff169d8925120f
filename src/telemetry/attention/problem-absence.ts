/** Tells a problem that is over from one that its board cannot report. Pure. */
import type { Sighting } from "../topics/fleet-view.ts";
import { findReturn, isAbsence, isSiteAway, type Problems } from "./lasting-problems.ts";
import type { TroubleView } from "./plan.ts";

export interface ProblemView extends Pick<TroubleView, "presence" | "caughtUpMs"> {
  readonly problems: Problems;
  /** Whether the board is online, and this voter has received its metrics. */
  readonly isReporting: (node: string) => boolean;
  /** When this leader began to watch for problems, by the monotonic clock. */
  readonly beganMs: number;
  readonly monotonicMs: number;
}

/** The longest time between two metrics reports of a board, even over a metered link. */
const measuredMsMax = 20 * 60_000;

export function describeBoards(
  { nodes, presence, metrics, caughtUpMs = Number.NEGATIVE_INFINITY }: TroubleView,
  watchedMs: number,
): Pick<ProblemView, "presence" | "isReporting" | "caughtUpMs"> {
  const presences = new Map(nodes.map(({ metadata: { name } }) => [name, presence(name)]));
  const isUnheard = (name: string) =>
    presence(name).state === "offline" || (watchedMs < measuredMsMax && !metrics(name));
  const unheard = new Set(presences.keys().filter(isUnheard));
  return {
    // Nobody waits for a board that was removed from the fleet.
    presence: (node) => presences.get(node) ?? { state: "online" },
    isReporting: (node) => !unheard.has(node),
    caughtUpMs,
  };
}

/** Returns when a problem of these boards has disappeared; undefined while it persists, or may persist unobserved. */
export function findProblemEnd(key: string, boards: readonly string[], view: ProblemView): Sighting | undefined {
  const { problems, presence, isReporting, beganMs, caughtUpMs = Number.NEGATIVE_INFINITY } = view;
  const problem = problems.get(key);
  if (problem !== undefined && problem.goneMs === undefined) return undefined;
  const returned = findReturn(problem?.nodes ?? boards, presence);
  const goneMs = problem?.goneMs ?? beganMs;
  const gone = { ms: goneMs, mayBeEarlier: goneMs < caughtUpMs };
  // A board that was already offline is not back when the problem of its site replaces its own.
  if (key.endsWith(".offline") && boards.some((board) => presence(board).state === "offline")) return undefined;
  // The board that ended a site's absence may have left again since.
  if (isSiteAway(key) && returned !== undefined && returned.ms > goneMs)
    return problem === undefined ? { ms: goneMs, mayBeEarlier: true } : gone;
  if (isAbsence(key)) return returned ?? gone;
  if (!/^(node|claim)\./.test(key) || boards.length !== 1) return gone;
  // Only the board can tell of such a problem, which may have ended at any time of its absence.
  if (!boards.every(isReporting)) return undefined;
  return returned !== undefined && returned.ms > goneMs ? { ms: returned.ms, mayBeEarlier: true } : gone;
}
