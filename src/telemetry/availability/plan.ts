/**
 * Decides whether a board is online, from the latest report of each voter and from the Ready condition that the leader
 * wrote.
 */
import type { ConditionStatus } from "#api/meta/condition.ts";
import type { Availability } from "#protocol/telemetry/node-telemetry.ts";

/** How often a voter repeats the list of its connected boards, because messages may be lost. */
export const repeatEveryMs = 10_000;
/** A voter's report is valid for this long. */
export const reportValidMs = 25_000;
/** How long a board counts as offline after leaving a voter. By then the leader has updated its Ready condition. */
const goneMs = 30_000;

export interface VoterBoards {
  readonly boards: ReadonlySet<string>;
  readonly heardMs: number;
}

export interface AvailabilityView {
  /** The latest report of each voter, including this one. */
  readonly voters: ReadonlyMap<string, VoterBoards>;
  /** The time at which each board last disconnected from a running voter. */
  readonly leftMs: ReadonlyMap<string, number>;
}

/** The Ready condition of the board's Node, and when this voter saw it change. */
export interface ReadyState {
  readonly ready: ConditionStatus | undefined;
  readonly seenMs: number;
}

/**
 * A board is online if a voter's valid report lists it, unless the leader has marked it as lost since then. Otherwise
 * it is offline if it recently left a voter. In all other cases its Ready condition decides.
 */
export function availabilityOf(
  { voters, leftMs }: AvailabilityView,
  board: string,
  written: ReadyState,
  nowMs: number,
): Availability {
  const isLost = written.ready === undefined || written.ready === "Unknown";
  for (const { boards, heardMs } of voters.values()) {
    if (!boards.has(board) || nowMs - heardMs > reportValidMs) continue;
    if (!isLost || heardMs >= written.seenMs) return "online";
  }
  const left = leftMs.get(board);
  if (left !== undefined && nowMs - left < goneMs) return "offline";
  return isLost ? "offline" : "online";
}

/** Returns the view updated with a voter's report of its connected boards. */
export function withVoter(view: AvailabilityView, voter: string, heard: VoterBoards): AvailabilityView {
  const before = view.voters.get(voter)?.boards ?? new Set<string>();
  const leftMs = new Map(view.leftMs);
  for (const board of before) if (!heard.boards.has(board)) leftMs.set(board, heard.heardMs);
  for (const board of heard.boards) leftMs.delete(board);
  return { voters: new Map(view.voters).set(voter, heard), leftMs };
}

/** Returns the view without a voter's report. Its boards are not marked as gone, since their state is unknown. */
export function withoutVoter(view: AvailabilityView, voter: string): AvailabilityView {
  const voters = new Map(view.voters);
  voters.delete(voter);
  return { ...view, voters };
}

/** Returns the next time at which a report or a disconnection expires, or undefined if there is none. */
export function nextChangeMs({ voters, leftMs }: AvailabilityView, nowMs: number): number | undefined {
  const moments = [
    ...Array.from(voters.values(), ({ heardMs }) => heardMs + reportValidMs + 1),
    ...Array.from(leftMs.values(), (left) => left + goneMs),
  ].filter((moment) => moment > nowMs);
  return moments.length === 0 ? undefined : Math.min(...moments);
}
