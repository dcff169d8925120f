/**
 * Decides whether the backlog or the parked messages are sent next, and when these are tried again.
 *
 * Parked messages are older, so they go first while the destination accepts them. Otherwise the lanes take turns. If nothing
 * was accepted since a message was parked for no known reason, the destination may be failing as a whole. Then the oldest
 * parked message is tried before each attempt of the backlog, so that the order is kept when the destination recovers.
 */
import { doublingMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import { type Failure, isRefusal } from "../../board/failure-codes.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import type { MessageQueue } from "../queue/message-queue.ts";
import type { ParkedMessages } from "../queue/parked-messages.ts";
import { BacklogLane } from "./backlog-lane.ts";
import type { Lane } from "./lane.ts";
import { RetryRound } from "./retry-round.ts";

const roundDelays = { delayMsMin: 10_000, delayMsMax: 60 * 60_000 };
/** A round that is brought forward keeps this distance from the one before. */
const earlyRoundMs = 60_000;
const turnMs = 1_000;

export interface ScheduleOptions {
  readonly queue: MessageQueue;
  readonly parked: ParkedMessages;
  readonly clock: Clock;
  readonly random: Random;
}

export class LaneSchedule {
  readonly backlog: BacklogLane;
  readonly #options: ScheduleOptions;
  #round: RetryRound | undefined;
  /** When the next round begins. Undefined until a parked message is noticed. */
  #dueMs: number | undefined;
  #lastRoundMs = Number.NEGATIVE_INFINITY;
  #roundCount = 0;
  #isRestartDue = false;
  #wasRoundLast = false;
  #turnEndMs = 0;
  #mayFailAsWhole = false;
  #oldest: "untried" | "wanted" | "trying" | "failed" = "untried";

  constructor(options: ScheduleOptions) {
    this.#options = options;
    this.backlog = new BacklogLane({ ...options, onRecovery: () => this.#retrySoon() });
    if (options.parked.queue.length > 0) this.#dueMs = options.clock.monotonicMs();
  }

  /** The time until parked messages are tried: 0 during a round, and infinite if there are none. */
  get retryInMs(): number {
    const { parked, clock } = this.#options;
    if (this.#round !== undefined) return 0;
    if (parked.queue.length === 0) return Number.POSITIVE_INFINITY;
    this.#dueMs ??= clock.monotonicMs() + roundDelays.delayMsMin;
    return Math.max(0, this.#dueMs - clock.monotonicMs());
  }

  /** The parked messages that are expected to leave now. */
  get leavingCount(): number {
    return this.#round?.isAccepted ? Math.max(0, this.#round.end - this.#round.start) : 0;
  }

  /** Forgets all failures, and begins a round. Call this when the settings have changed. */
  retryNow(): void {
    this.backlog.forgetFailures();
    this.#mayFailAsWhole = false;
    this.#roundCount = 0;
    this.#isRestartDue = true;
    if (this.#options.parked.queue.length > 0) this.#dueMs = this.#options.clock.monotonicMs();
  }

  beginTurn(): Lane {
    const { parked, random, clock, queue } = this.#options;
    if (this.#isRestartDue || this.#oldest === "wanted") this.#round = undefined;
    if (this.#oldest === "wanted") this.#oldest = "trying";
    const mayGoFirst =
      this.#round?.isAccepted || (!this.#mayFailAsWhole && (this.#isRestartDue || !this.#wasRoundLast));
    this.#isRestartDue = false;
    this.#turnEndMs = clock.monotonicMs() + turnMs;
    this.#wasRoundLast = this.#oldest === "trying" || (this.retryInMs === 0 && (mayGoFirst || queue.length === 0));
    if (!this.#wasRoundLast) return this.backlog;
    this.#round ??= new RetryRound(parked, random);
    this.#round.hasFailed = false;
    return this.#round;
  }

  isTurnOver(lane: Lane): boolean {
    const round = this.#round;
    const isLong = () => this.#options.clock.monotonicMs() >= this.#turnEndMs;
    if (this.#isRestartDue) return true;
    if (lane !== this.backlog) return round === undefined || round.hasFailed || (!round.isAccepted && isLong());
    return this.#oldest === "wanted" || (!this.#mayFailAsWhole && this.retryInMs === 0 && isLong());
  }

  /** Call this when the turn's entries are settled. Rejects if the disk fails. */
  async endTurn(): Promise<void> {
    const round = this.#round;
    if (round === undefined || round.start < round.end) return;
    this.endRound();
    await round.finish();
  }

  endRound(): void {
    const { parked, clock } = this.#options;
    const isEmpty = parked.queue.length === 0;
    if (this.#oldest === "trying") this.#oldest = "failed";
    // Messages that were parked during a successful round need not wait for long.
    this.#roundCount = isEmpty || this.#round?.isAccepted ? 0 : this.#roundCount + 1;
    this.#round = undefined;
    this.#lastRoundMs = clock.monotonicMs();
    if (!this.#isRestartDue)
      this.#dueMs = isEmpty ? undefined : this.#lastRoundMs + doublingMs(roundDelays, this.#roundCount);
  }

  /** Returns false, and ends the turn, if the oldest parked message must be tried first. */
  mayAttempt(lane: Lane): boolean {
    if (this.#options.parked.queue.length === 0) this.#mayFailAsWhole = false;
    if (lane !== this.backlog || !this.#mayFailAsWhole || this.#oldest === "failed") return true;
    this.#oldest = "wanted";
    return false;
  }

  expectsFailure(lane: Lane, message: StoredMessage): boolean {
    return this.#mayFailAsWhole || lane.expectsFailure(message);
  }

  mustTravelAlone(lane: Lane, message: StoredMessage): boolean {
    return this.#mayFailAsWhole || lane.mustTravelAlone(message);
  }

  /** A failure that lies a while back says nothing about the destination now. */
  noteIdle(): void {
    this.#oldest = "untried";
  }

  noteAccepted(lane: Lane, message: StoredMessage): void {
    this.#mayFailAsWhole = false;
    this.#oldest = "untried";
    lane.noteAccepted(message);
    if (lane !== this.backlog) this.backlog.noteAccepted(message);
  }

  /** Notes the failure after which a message is parked. Returns whether the next attempt may follow without a pause. */
  noteFailed(lane: Lane, message: StoredMessage, failure: Failure): boolean {
    const wasExpected = this.expectsFailure(lane, message);
    const isFurtherFailure = lane === this.backlog && this.#mayFailAsWhole;
    lane.noteFailed(message, failure);
    if (this.#oldest === "trying") this.#round = undefined;
    this.#oldest = isFurtherFailure ? "untried" : "failed";
    if (isRefusal(failure.code)) {
      this.#mayFailAsWhole = false;
      return true;
    }
    if (!wasExpected) {
      this.#mayFailAsWhole = true;
      this.#retrySoon();
    }
    return !isFurtherFailure;
  }

  #retrySoon(): void {
    if (this.#dueMs !== undefined) this.#dueMs = Math.min(this.#dueMs, this.#lastRoundMs + earlyRoundMs);
  }
}
