/** The leader's view of which boards are connected, from the reports of all voters and from missing reports. */
import type { Clock } from "#lib/clock.ts";
import { SilentPeers } from "#lib/silent-peers.ts";
import {
  type BoardState,
  boardState,
  knownBoards,
  newView,
  type PresenceView,
  timing,
  withSilentVoters,
  withStalledVoter,
  withVoterReport,
} from "./plan.ts";
import { decodePresence, type PresenceChannel } from "./presence-reporter.ts";

/** A timer that is this late shows that the leader's own process was blocked. */
const blockedMsMin = 500;
/** Stands for all boards that no voter has reported. No board has this name. */
const unreported = "";

/** Tracks which boards are connected, from the voters' reports. The state is valid only after `startLeaderTerm` was called. */
export class FleetPresence {
  readonly #channel: PresenceChannel;
  readonly #clock: Clock;
  readonly #handlers = new Set<(board: string | undefined) => void>();
  readonly #states = new Map<string, BoardState>();
  #view: PresenceView | undefined;
  #cancelTimer = () => {};
  /** When the timer should fire. */
  #dueMs = Number.POSITIVE_INFINITY;
  /** Until then the leader reads the reports that arrived while it was blocked. */
  #catchUpUntilMs = 0;
  #silentVoters: SilentPeers | undefined;
  /** For each voter, cancels the wait for its next report. */
  readonly #cancelWaits = new Map<string, () => void>();

  constructor(channel: PresenceChannel, clock: Clock) {
    this.#channel = channel;
    this.#clock = clock;
    channel.onMessage((from, payload) => {
      const report = decodePresence(payload);
      if (this.#view === undefined || report === undefined) return;
      this.#silentVoters?.recordHeard(from);
      this.#view = withVoterReport(this.#view, from, report, clock.monotonicMs());
      this.#waitForReport(from, clock.monotonicMs());
      this.#updateBoardStates();
    });
  }

  /**
   * Starts the leader's term. No board counts as lost at first, until all voters had time to report. When the signal
   * aborts, all handlers are removed.
   */
  startLeaderTerm(signal: AbortSignal): void {
    if (signal.aborted) return;
    this.#view = newView(this.#clock.monotonicMs());
    this.#states.clear();
    this.#states.set(unreported, "missing");
    this.#watchVoters(signal);
    this.#updateBoardStates();
    signal.addEventListener(
      "abort",
      () => {
        this.#cancelTimer();
        this.#dueMs = Number.POSITIVE_INFINITY;
        for (const cancel of this.#cancelWaits.values()) cancel();
        this.#view = undefined;
        this.#handlers.clear();
      },
      { once: true },
    );
  }

  /** Detects voters whose machines are down. Voters report every `beatMs`, and get consensus messages even more often. */
  #watchVoters(signal: AbortSignal): void {
    const { others } = this.#channel;
    if (others === undefined) return;
    const silent = new SilentPeers({
      everyMs: timing.beatMs,
      probe() {},
      repeats: others.repeats,
      onSilent: (voters, sinceMs) => {
        if (this.#view !== undefined) this.#view = withSilentVoters(this.#view, voters, sinceMs);
        this.#updateBoardStates();
      },
      clock: this.#clock,
    });
    this.#silentVoters = silent;
    // Probe all other voters at once, because the previous leader's machine may have lost its power.
    for (const id of others.ids()) silent.probePeer(id);
    // Or its process may hang. Its boards then wait for it before they move.
    for (const id of others.ids()) this.#waitForReport(id, this.#clock.monotonicMs());
    signal.addEventListener("abort", () => silent.close(), { once: true });
  }

  /** Probes the voter if its next report is late. If its machine answers, its boards are still connected to it. */
  #waitForReport(voter: string, reportedMs: number): void {
    const { beatMs, stallMs } = timing;
    const { others } = this.#channel;
    if (others === undefined) return;
    let isAwaited = true;
    const probe = async () => {
      const isStalled = await others.probe(voter);
      const nowMs = this.#clock.monotonicMs();
      if (!isAwaited || !isStalled || this.#view === undefined || nowMs - reportedMs > stallMs) return;
      this.#view = withStalledVoter(this.#view, voter, nowMs);
      this.#waitForReport(voter, reportedMs);
      this.#updateBoardStates();
    };
    const cancelTimer = this.#clock.after(1.5 * beatMs, () => void probe());
    this.#cancelWaits.get(voter)?.();
    this.#cancelWaits.set(voter, () => {
      isAwaited = false;
      cancelTimer();
    });
  }

  state(board: string): BoardState {
    return this.#view === undefined ? "missing" : this.#judge(this.#view, board, this.#clock.monotonicMs()).state;
  }

  /** The board's state. A leader that was blocked declares no further board lost before it has read its sockets. */
  #judge(view: PresenceView, board: string, nowMs: number): ReturnType<typeof boardState> {
    if (nowMs - this.#dueMs >= blockedMsMin) this.#catchUpUntilMs = nowMs + timing.moveMs;
    const found = boardState(view, board, nowMs);
    const isNewlyLost = found.state === "lost" && (this.#states.get(board) ?? this.#states.get(unreported)) !== "lost";
    return isNewlyLost && nowMs < this.#catchUpUntilMs ? { state: "missing", untilMs: this.#catchUpUntilMs } : found;
  }

  /** Whether the board's whole machine is known to be down, and not only its process `bramble`. */
  isSilent(board: string): boolean {
    return this.#view?.silentMs.has(board) ?? false;
  }

  /**
   * Calls `handler` with a board whose state has changed, or with undefined if any board's may have. Returns a function
   * that unsubscribes.
   */
  onChange(handler: (board: string | undefined) => void): () => void {
    this.#handlers.add(handler);
    return () => this.#handlers.delete(handler);
  }

  #updateBoardStates(): void {
    this.#cancelTimer();
    const view = this.#view;
    if (view === undefined) return;
    const nowMs = this.#clock.monotonicMs();
    let nextMs = Number.POSITIVE_INFINITY;
    for (const board of knownBoards(view).add(unreported)) {
      const { state, untilMs } = this.#judge(view, board, nowMs);
      if (untilMs !== undefined) nextMs = Math.min(nextMs, untilMs);
      if (this.#states.get(board) === state) continue;
      this.#states.set(board, state);
      this.#notify(board === unreported ? undefined : board);
    }
    this.#dueMs = nextMs;
    if (nextMs < Number.POSITIVE_INFINITY) {
      this.#cancelTimer = this.#clock.after(nextMs - nowMs, () => this.#updateBoardStates());
    }
  }

  #notify(board: string | undefined): void {
    for (const handler of this.#handlers) handler(board);
  }
}
