/** The backlog as a lane. It moves failed messages to the parked ones, and remembers which classes of messages fail. */
import type { Clock } from "#lib/clock.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";
import { type Failure, isPlainRefusal, noReason } from "../../board/failure-codes.ts";
import { classifyMessage } from "../../board/setbacks.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import type { MessageQueue } from "../queue/message-queue.ts";
import type { ParkedMessages } from "../queue/parked-messages.ts";
import type { Entry, Lane } from "./lane.ts";

/** After this many failures in a row, a class is taken to be refused as a whole. */
const streakMin = 3;
/** If each attempt costs a connection, one new message of such a class is tried in this time. The others are parked at once. */
const attemptEveryMs = 60_000;
const classesMax = 1_000;

interface Streak {
  readonly count: number;
  readonly failure: Failure;
  readonly failedMs: number;
  /** The backlog's end at that time. */
  readonly end: number;
}

export interface BacklogLaneOptions {
  readonly queue: MessageQueue;
  readonly parked: ParkedMessages;
  readonly clock: Clock;
  /** Called when a class is accepted that was refused as a whole. */
  readonly onRecovery: () => void;
}

export class BacklogLane implements Lane {
  readonly queue: MessageQueue;
  readonly #options: BacklogLaneOptions;
  readonly #streaks = new Map<string, Streak>();

  constructor(options: BacklogLaneOptions) {
    this.queue = options.queue;
    this.#options = options;
  }

  get start(): number {
    return this.queue.state.cursor;
  }

  get end(): number {
    return this.queue.end;
  }

  mayRetain({ retain }: StoredMessage): boolean {
    return retain;
  }

  findSkip(message: StoredMessage): number | undefined {
    const { parked, clock } = this.#options;
    if (parked.has(message)) return noReason;
    const streak = this.#findStreak(message);
    if (streak === undefined || streak.count < streakMin || isPlainRefusal(streak.failure)) return undefined;
    // Attempts at several classes take longer than that time together, so older messages would all be tried one by one.
    const isDue = message.position >= streak.end && clock.monotonicMs() - streak.failedMs >= attemptEveryMs;
    return isDue ? undefined : streak.failure.code;
  }

  mustTravelAlone(message: StoredMessage): boolean {
    return this.expectsFailure(message);
  }

  expectsFailure(message: StoredMessage): boolean {
    const streak = this.#findStreak(message);
    return streak !== undefined && !isPlainRefusal(streak.failure);
  }

  noteAccepted(message: StoredMessage): void {
    const streak = this.#findStreak(message);
    if (streak === undefined) return;
    this.#streaks.delete(classifyMessage(message));
    if (streak.count >= streakMin) this.#options.onRecovery();
  }

  noteFailed(message: StoredMessage, failure: Failure): void {
    const count = (this.#findStreak(message)?.count ?? 0) + 1;
    const failedMs = this.#options.clock.monotonicMs();
    this.#streaks.set(classifyMessage(message), { count, failure, failedMs, end: this.end });
    forgetOldest(this.#streaks, classesMax);
  }

  forgetFailures(): void {
    this.#streaks.clear();
  }

  settle(entries: readonly Entry[]): Promise<void> | undefined {
    const writes = entries.map((entry) => this.#write(entry));
    if (writes.some((write) => write !== undefined)) return this.#releaseWritten(entries, writes);
    for (const entry of entries) this.#release(entry);
    return undefined;
  }

  #write({ start, message, outcome }: Entry): Promise<void> | undefined {
    const { parked } = this.#options;
    if (message === undefined) return undefined;
    if (outcome === "delivered") return parked.retained.noteDelivered(message);
    // A limit may have dropped the message while it was on its way.
    return typeof outcome === "number" && start >= this.start ? parked.add(message, outcome) : undefined;
  }

  async #releaseWritten(entries: readonly Entry[], writes: readonly (Promise<void> | undefined)[]): Promise<void> {
    const results = await Promise.allSettled(writes);
    for (const [index, entry] of entries.entries()) {
      const result = results[index];
      if (result?.status === "rejected") throw result.reason;
      this.#release(entry);
    }
  }

  #release({ end, message, outcome }: Entry): void {
    this.queue.release(end, typeof outcome === "string" ? outcome : "moved");
    if (message !== undefined) this.#options.parked.noteLeftBacklog(message);
  }

  #findStreak(message: StoredMessage): Streak | undefined {
    return this.#streaks.size === 0 ? undefined : this.#streaks.get(classifyMessage(message));
  }
}
