/**
 * Limits the messages a second. A broker acknowledges faster than its readers read, and drops what they cannot take. So
 * each arriving message allows one to leave, and a backlog gets 100 a second on top. A failure slows all of them down.
 */
import type { Clock } from "#lib/clock.ts";

const backlogPerSecond = 100;
/** After a pause, the messages of this much time may leave at once. */
const burstMs = 100;
/** An arrival counts in its own period and the next. After a longer stall, its message is part of a backlog. */
const periodMs = 5_000;
const slowedPerSecondMin = 1 / 60;
/** A slowdown ends after this long without a failure. */
const slowdownMs = 10 * 60_000;

interface Slowdown {
  perSecond: number;
  untilMs: number;
  freeAtMs: number;
  /** Whether the destination refuses messages and goes on, so that a later message can overtake a refused one. */
  mayOvertake: boolean;
  /** Failures without an accepted message between them tell nothing new about the rate. */
  isConfirmed: boolean;
}

export class SendPace {
  readonly #clock: Clock;
  #freeAtMs = Number.NEGATIVE_INFINITY;
  #periodEndMs = Number.NEGATIVE_INFINITY;
  #arrivals = 0;
  #earlierArrivals = 0;
  /** How many of the arrivals of both periods have not let a message leave yet. */
  #credit = 0;
  #roundTripMs = 0;
  #slowdown: Slowdown | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The rate at which a backlog is expected to shrink. */
  get backlogPerSecond(): number {
    return Math.min(backlogPerSecond, this.#slowdown?.perSecond ?? backlogPerSecond);
  }

  /** The most unanswered messages. One keeps the order; more are allowed only to keep up with the arrivals. */
  get messagesMax(): number {
    if (!this.#slowdown?.mayOvertake) return Number.POSITIVE_INFINITY;
    return 1 + Math.floor((2 * this.#arrivalsPerSecond * this.#roundTripMs) / 1_000);
  }

  get #arrivalsPerSecond(): number {
    return (Math.max(this.#arrivals, this.#earlierArrivals) / periodMs) * 1_000;
  }

  noteArrival(): void {
    this.#readClock();
    this.#arrivals += 1;
    this.#credit += 1;
  }

  /** Returns the time until the next message may leave. A bridge's own `rate` replaces the limit for a backlog. */
  measurePauseMs(hasOwnRate: boolean): number {
    const nowMs = this.#readClock();
    const freeAtMs = hasOwnRate || this.#credit > 0 ? nowMs : this.#freeAtMs;
    return Math.max(nowMs, freeAtMs, this.#slowdown?.freeAtMs ?? nowMs) - nowMs;
  }

  /** Returns the time, for `noteAccepted`. */
  noteSent(): number {
    const nowMs = this.#readClock();
    if (this.#credit > 0) this.#credit -= 1;
    else this.#freeAtMs = Math.max(Math.min(this.#freeAtMs, nowMs), nowMs - burstMs) + 1_000 / backlogPerSecond;
    const slowdown = this.#slowdown;
    if (slowdown !== undefined) {
      const earliestMs = slowdown.mayOvertake ? nowMs : nowMs - burstMs;
      slowdown.freeAtMs = Math.max(slowdown.freeAtMs, earliestMs) + 1_000 / slowdown.perSecond;
    }
    return nowMs;
  }

  /** A slowed rate grows by 3 % with each message, and by at most 10 % in a second. */
  noteAccepted(sentMs: number): void {
    if (this.#slowdown === undefined) return;
    this.#roundTripMs = this.#clock.monotonicMs() - sentMs;
    this.#slowdown.perSecond += Math.min(0.1, 0.03 * this.#slowdown.perSecond);
    this.#slowdown.isConfirmed = true;
  }

  /** A refused message reaches no reader, so another may leave in its place. */
  noteRefused(): void {
    this.#credit += 1;
  }

  /** Halves the rate. */
  slowDown({ mayOvertake }: Pick<Slowdown, "mayOvertake">): void {
    const nowMs = this.#readClock();
    const earlier = this.#slowdown;
    const usualPerSecond = this.#arrivalsPerSecond + backlogPerSecond;
    const halved = Math.max(slowedPerSecondMin, Math.min(usualPerSecond, earlier?.perSecond ?? usualPerSecond) / 2);
    this.#slowdown = {
      perSecond: earlier?.isConfirmed === false ? earlier.perSecond : halved,
      untilMs: nowMs + slowdownMs,
      freeAtMs: Math.max(nowMs, earlier?.freeAtMs ?? nowMs),
      mayOvertake: mayOvertake || earlier?.mayOvertake === true,
      isConfirmed: false,
    };
  }

  endSlowdown(): void {
    this.#slowdown = undefined;
  }

  /** Returns the time, and ends what has expired by then. */
  #readClock(): number {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < this.#periodEndMs) return nowMs;
    this.#earlierArrivals = nowMs < this.#periodEndMs + periodMs ? this.#arrivals : 0;
    this.#arrivals = 0;
    this.#credit = Math.min(this.#credit, this.#earlierArrivals);
    this.#periodEndMs = nowMs + periodMs;
    if (this.#slowdown !== undefined && nowMs >= this.#slowdown.untilMs) this.endSlowdown();
    return nowMs;
  }
}
