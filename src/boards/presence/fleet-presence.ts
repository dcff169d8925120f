/** The leader's view of which boards are connected, from the reports of all voters and from missing reports. */
import type { Clock } from "../../lib/clock.ts";
import { SilentPeers } from "../../lib/silent-peers.ts";
import {
  type BoardState,
  boardState,
  defaultTiming,
  knownBoards,
  newView,
  type PresenceTiming,
  type PresenceView,
  withSilentVoters,
  withVoterReport,
} from "./plan.ts";
import { decodePresence, type PresenceChannel } from "./presence-reporter.ts";

/** Tracks which boards are connected, from the voters' reports. The state is valid only after `startLeaderTerm` was called. */
export class FleetPresence {
  readonly #channel: PresenceChannel;
  readonly #clock: Clock;
  readonly #timing: PresenceTiming;
  readonly #handlers = new Set<(board: string | undefined) => void>();
  readonly #states = new Map<string, BoardState>();
  #view: PresenceView | undefined;
  #cancelTimer = () => {};
  #silentVoters: SilentPeers | undefined;

  constructor(channel: PresenceChannel, clock: Clock, timing: PresenceTiming = defaultTiming) {
    this.#channel = channel;
    this.#clock = clock;
    this.#timing = timing;
    channel.onMessage((from, payload) => {
      const report = decodePresence(payload);
      if (this.#view === undefined || report === undefined) return;
      this.#silentVoters?.recordHeard(from);
      this.#view = withVoterReport(this.#view, from, report, clock.monotonicMs());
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
    this.#watchVoters(signal);
    const cancelListening = this.#clock.after(this.#timing.listenMs, () => this.#notify(undefined));
    signal.addEventListener(
      "abort",
      () => {
        cancelListening();
        this.#cancelTimer();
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
      everyMs: this.#timing.beatMs,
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
    signal.addEventListener("abort", () => silent.close(), { once: true });
  }

  state(board: string): BoardState {
    if (this.#view === undefined) return "missing";
    return boardState(this.#view, board, this.#clock.monotonicMs(), this.#timing).state;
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
    for (const board of knownBoards(view)) {
      const { state, untilMs } = boardState(view, board, nowMs, this.#timing);
      if (untilMs !== undefined) nextMs = Math.min(nextMs, untilMs);
      if (this.#states.get(board) === state) continue;
      this.#states.set(board, state);
      this.#notify(board);
    }
    if (nextMs < Number.POSITIVE_INFINITY) {
      this.#cancelTimer = this.#clock.after(nextMs - nowMs, () => this.#updateBoardStates());
    }
  }

  #notify(board: string | undefined): void {
    for (const handler of this.#handlers) handler(board);
  }
}
