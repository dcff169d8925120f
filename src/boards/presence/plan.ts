/** Computes which boards are connected, from the last report of each voter and its time. Pure. */
import { nodeOfVoter } from "#lib/voter-id.ts";

export type BoardState =
  /** Connected to a voter that reports. */
  | "present"
  /** Not connected, but it may be reconnecting to another voter. Its Node does not change for now. */
  | "missing"
  | "lost";

/**
 * With the links' keep-alive of 4 s, a loss is noticed within 6.2 s, or within 20 s if the machine still answers and
 * only its process hangs.
 */
export const timing = {
  /** Interval of a voter's reports. */
  beatMs: 2000,
  /** After this time without a report, a voter counts as dead. */
  voterSilentMs: 5000,
  /** The reports of a silent voter stay valid for this much longer while its machine answers: it is probably stalled. */
  stallMs: 12_000,
  /** How long a board may take to reconnect after it left a running voter, or after the voter on its own machine died. */
  moveMs: 2000,
  /** How long a board may take to reconnect after its voter died. This is longer, because it must first notice that. */
  orphanMs: 8000,
  /** How long a new leader collects reports before it declares any board lost. */
  listenMs: 10_000,
  /** Many boards need longer for their handshakes. `orphanMs` and `listenMs` last until none has arrived for this long. */
  lullMs: 4000,
  /** By how much arriving boards can prolong them. */
  crowdMsMax: 30_000,
} as const;

interface LastReport {
  readonly boards: ReadonlySet<string>;
  readonly heardMs: number;
}

/** The leader's data on board connections. A voter's new report replaces its previous one. */
export interface PresenceView {
  /** When this leader started to collect reports. */
  readonly startedMs: number;
  readonly voters: ReadonlyMap<string, LastReport>;
  /** Voters that stalled before their first report. Any board may still be waiting for one of them. */
  readonly awaitedVoters: ReadonlySet<string>;
  /** When each board disconnected, as reported by a voter that was still running. */
  readonly leftMs: ReadonlyMap<string, number>;
  /** Since when the board's machine has not answered. Such a board is not reconnecting to another voter. */
  readonly silentMs: ReadonlyMap<string, number>;
  /** The latest run of arrivals without a lull. Boards that return after they have left a running voter do not count. */
  readonly crowd: { readonly firstMs: number; readonly lastMs: number } | undefined;
}

export function newView(startedMs: number): PresenceView {
  return {
    startedMs,
    voters: new Map(),
    awaitedVoters: new Set(),
    leftMs: new Map(),
    silentMs: new Map(),
    crowd: undefined,
  };
}

export interface VoterReport {
  readonly boards: ReadonlySet<string>;
  /** For how long the machines of lost boards have not answered. */
  readonly silentForMs?: ReadonlyMap<string, number>;
}

/** The view after `voter` reported that exactly `boards` are connected to it. */
export function withVoterReport(
  view: PresenceView,
  voter: string,
  { boards, silentForMs }: VoterReport,
  nowMs: number,
): PresenceView {
  const leftMs = new Map(view.leftMs);
  const silentMs = new Map(view.silentMs);
  const before = view.voters.get(voter)?.boards ?? new Set<string>();
  const hasArrivals = boards.values().some((board) => !before.has(board) && !leftMs.has(board));
  const firstMs = view.crowd !== undefined && nowMs < view.crowd.lastMs + timing.lullMs ? view.crowd.firstMs : nowMs;
  const crowd = hasArrivals ? { firstMs, lastMs: nowMs } : view.crowd;
  for (const board of before) {
    if (boards.has(board)) continue;
    leftMs.set(board, nowMs);
    const forMs = silentForMs?.get(board);
    if (forMs !== undefined) silentMs.set(board, nowMs - forMs);
  }
  for (const board of boards) {
    leftMs.delete(board);
    silentMs.delete(board);
  }
  const voters = new Map(view.voters).set(voter, { boards, heardMs: nowMs });
  const awaitedVoters = view.awaitedVoters.difference(new Set([voter]));
  return { ...view, voters, awaitedVoters, leftMs, silentMs, crowd };
}

/** The view in which the last report of a stalled voter counts as new, or its first one is awaited. */
export function withStalledVoter(view: PresenceView, voter: string, nowMs: number): PresenceView {
  const report = view.voters.get(voter);
  return report === undefined
    ? { ...view, awaitedVoters: new Set(view.awaitedVoters).add(voter) }
    : { ...view, voters: new Map(view.voters).set(voter, { ...report, heardMs: nowMs }) };
}

/**
 * Returns the view updated for voters whose machines have not answered since `sinceMs`. The boards on those machines
 * count as lost too.
 */
export function withSilentVoters(view: PresenceView, silent: readonly string[], sinceMs: number): PresenceView {
  const voters = new Map(view.voters);
  const silentMs = new Map(view.silentMs);
  for (const voter of silent) {
    const own = nodeOfVoter(voter);
    silentMs.set(own, sinceMs);
    const report = voters.get(voter);
    if (report !== undefined) voters.set(voter, { ...report, boards: report.boards.difference(new Set([own])) });
  }
  return { ...view, voters, silentMs };
}

/** The board's current state, and when it will change if no further report arrives. */
export function boardState(
  view: PresenceView,
  board: string,
  nowMs: number,
): { readonly state: BoardState; readonly untilMs?: number } {
  let presentMs = 0;
  const { startedMs, leftMs, silentMs: silent } = view;
  const goneMs = silent.get(board) ?? leftMs.get(board) ?? 0;
  const listenMs = timing.listenMs + (view.awaitedVoters.size > 0 ? timing.stallMs : 0);
  // If the board's machine is known to be down, do not wait for the first reports of other voters.
  let lostMs = Math.max(goneMs + timing.moveMs, silent.has(board) ? 0 : afterCrowd(view, startedMs + listenMs));
  for (const [voter, report] of view.voters) {
    if (!report.boards.has(board)) continue;
    const voterLostMs = report.heardMs + timing.voterSilentMs;
    presentMs = Math.max(presentMs, voterLostMs);
    const isOwn = nodeOfVoter(voter) === board;
    const dueMs = isOwn ? voterLostMs + timing.moveMs : afterCrowd(view, voterLostMs + timing.orphanMs);
    lostMs = Math.max(lostMs, dueMs);
  }
  if (nowMs < presentMs) return { state: "present", untilMs: presentMs };
  if (nowMs < lostMs) return { state: "missing", untilMs: lostMs };
  return { state: "lost" };
}

/** Postpones a deadline at which boards are still arriving. One that has passed before they began stays as it is. */
function afterCrowd({ crowd }: PresenceView, dueMs: number): number {
  const { lullMs, crowdMsMax } = timing;
  if (crowd === undefined || crowd.firstMs >= dueMs) return dueMs;
  return Math.min(Math.max(dueMs, crowd.lastMs + lullMs), dueMs + crowdMsMax);
}

/** All boards that any voter has reported. */
export function knownBoards(view: PresenceView): Set<string> {
  const boards = new Set([...view.leftMs.keys(), ...view.silentMs.keys()]);
  for (const report of view.voters.values()) for (const board of report.boards) boards.add(board);
  return boards;
}
