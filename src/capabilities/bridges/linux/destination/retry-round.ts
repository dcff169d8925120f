/**
 * One pass through the parked messages, oldest first. It writes nothing while all of them fail. Of a class that keeps
 * failing it tries only a random few, so that a round costs little traffic and few connections.
 */
import type { Random } from "#lib/random.ts";
import { type Failure, isPlainRefusal, noReason } from "../../board/failure-codes.ts";
import { classifyMessage } from "../../board/setbacks.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import type { MessageQueue } from "../queue/message-queue.ts";
import type { ParkedMessages } from "../queue/parked-messages.ts";
import type { Entry, Lane } from "./lane.ts";

/** What a class may cost before its messages are skipped: 100 refusals, or 100 kB of them, or 5 other failures. */
const costMax = 100;
const bytesPerCost = 1_000;
const failureCost = 20;
/** Further classes are treated as one. */
const classesMax = 1_000;

interface Streak {
  cost: number;
  /** The messages to skip are a random number below `gap`, which doubles with each attempt. */
  gap: number;
  skips: number;
}

export class RetryRound implements Lane {
  readonly queue: MessageQueue;
  readonly end: number;
  /** Whether the last attempt has succeeded. */
  isAccepted = false;
  hasFailed = false;
  readonly #parked: ParkedMessages;
  readonly #random: Random;
  readonly #streaks = new Map<string, Streak>();
  #settledEnd = 0;
  #isAnswering = false;
  #hasMoved = false;

  constructor(parked: ParkedMessages, random: Random) {
    this.queue = parked.queue;
    this.end = parked.queue.end;
    this.#parked = parked;
    this.#random = random;
  }

  get start(): number {
    return Math.max(this.#settledEnd, this.queue.state.cursor);
  }

  mayRetain(message: StoredMessage): boolean {
    return this.#parked.retained.mayRetain(message);
  }

  findSkip(message: StoredMessage): number | undefined {
    const streak = this.#streaks.get(this.#classify(message));
    if (streak === undefined || streak.cost < costMax) return undefined;
    if (streak.skips > 0) {
      streak.skips -= 1;
      return message.cause ?? noReason;
    }
    streak.gap *= 2;
    streak.skips = this.#random.below(streak.gap);
    return undefined;
  }

  mustTravelAlone(): boolean {
    return !this.#isAnswering;
  }

  expectsFailure(message: StoredMessage): boolean {
    return !this.isAccepted || this.#streaks.has(this.#classify(message));
  }

  noteAccepted(message: StoredMessage): void {
    this.isAccepted = true;
    this.#isAnswering = true;
    this.#streaks.delete(this.#classify(message));
  }

  noteFailed(message: StoredMessage, failure: Failure): void {
    const { topic, prefix, payload } = message;
    const key = this.#classify(message);
    const streak = this.#streaks.get(key) ?? { cost: 0, gap: 1, skips: 0 };
    streak.cost += isPlainRefusal(failure) ? Math.max(1, payload.length / bytesPerCost) : failureCost;
    this.#streaks.set(key, streak);
    this.isAccepted = false;
    this.hasFailed = true;
    this.#isAnswering = isPlainRefusal(failure);
    this.#parked.latest = { topic, prefix, cause: failure.code };
  }

  async settle(entries: readonly Entry[]): Promise<void> {
    for (const { start, end, message, outcome } of entries) {
      if (typeof outcome === "string") {
        if (outcome === "delivered" && message !== undefined) await this.#parked.noteDelivered(message);
        this.#hasMoved ||= this.queue.state.cursor < start;
        await this.#parked.moveToEnd(start);
        this.queue.release(end, outcome);
      }
      this.#settledEnd = end;
    }
  }

  /** If some messages have moved to the end, the others follow, so that they keep their order. */
  async finish(): Promise<void> {
    if (this.#hasMoved) await this.#parked.moveToEnd(this.end);
    await this.#parked.save();
  }

  #classify(message: StoredMessage): string {
    const key = classifyMessage(message);
    return this.#streaks.has(key) || this.#streaks.size < classesMax ? key : "";
  }
}
