/**
 * Passes commands to the pods. A command without a subscriber waits on the disk, because its pod may be restarting, and
 * the destination does not send it again.
 */
import pLimit from "p-limit";
import type { ArrivalClock } from "../../board/arrival-clock.ts";
import { type BridgeMessage, defaultMessageBytesMax, type ForwarderSettings } from "../../board/forwarder.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import type { MessageQueue } from "../queue/message-queue.ts";

const waitingMax = 1_000;
/** The queue has space for this many messages of the largest size. */
const largestWaitingMax = 4;
const waitingMsMax = 60 * 60_000;

/** Returns the limits of the inbox's queue. */
export function limitInbox({ keep, messageBytesMax = 0 }: ForwarderSettings): ForwarderSettings["keep"] {
  const bytes = largestWaitingMax * Math.max(messageBytesMax, defaultMessageBytesMax);
  return { bytes, ageMs: Math.min(keep.ageMs, waitingMsMax), inMemory: false };
}

export class CommandInbox {
  readonly #queue: MessageQueue;
  readonly #arrivals: ArrivalClock;
  readonly #deliver: (message: BridgeMessage) => boolean;
  readonly #lock = pLimit(1);
  #isOfferDue = false;
  #storingCount = 0;

  constructor(queue: MessageQueue, arrivals: ArrivalClock, deliver: (message: BridgeMessage) => boolean) {
    this.#queue = queue;
    this.#arrivals = arrivals;
    this.#deliver = deliver;
  }

  /** Resolves when a pod's session has the command, or it is on the disk, or its loss is counted. */
  async accept(message: BridgeMessage): Promise<void> {
    const { stored } = await this.#lock(async () => {
      // Older commands for a new subscriber go first.
      await this.#offerIfDue();
      // The local broker keeps a retained message for later subscribers.
      return { stored: this.#deliver(message) || message.retain ? undefined : this.store(message) };
    });
    await stored;
  }

  /** The queue counts a command that it cannot store. */
  async store(message: BridgeMessage, arrival = this.#arrivals.stampArrival()): Promise<void> {
    this.#storingCount += 1;
    await this.#queue.append({ ...message, prefix: "", arrival }).catch(() => {});
    this.#storingCount -= 1;
    if (this.#lock.activeCount === 0) this.#dropSurplus();
  }

  /** Offers the waiting commands to the pods. Rejects if they cannot be read. */
  offerWaiting(): Promise<void> {
    this.#isOfferDue = true;
    return this.#lock(() => this.#offerIfDue());
  }

  close(): Promise<void> {
    return this.#lock(() => this.#queue.close());
  }

  #dropSurplus(): void {
    this.#queue.release(this.#queue.end - waitingMax, "size");
  }

  async #offerIfDue(): Promise<void> {
    const queue = this.#queue;
    if (!this.#isOfferDue) return;
    if (this.#storingCount > 0) await queue.flush();
    this.#dropSurplus();
    const start = queue.state.cursor;
    const end = queue.end;
    const waiting = await this.#readWaiting(start, end);
    // From here on nothing is awaited, so all commands meet the same subscriptions.
    this.#isOfferDue = false;
    const current = waiting.filter((message) => !this.#hasExpired(message));
    const left = current.filter((message) => !this.#deliver(message));
    if (left.length === end - start) return;
    // A queue gives up only its oldest messages, so those that go on waiting are appended again first.
    await Promise.all(left.map((message) => this.store(message, message.arrival)));
    queue.release(end - current.length, "age");
    queue.release(end, "delivered");
    await queue.flush({ savesState: true });
  }

  async #readWaiting(start: number, end: number): Promise<StoredMessage[]> {
    const waiting: StoredMessage[] = [];
    for (let next = start; next < end;) {
      const { from, messages } = await this.#queue.read(next);
      waiting.push(...messages.filter(({ position }) => position < end));
      next = from + messages.length;
    }
    return waiting;
  }

  #hasExpired({ arrival, properties }: StoredMessage): boolean {
    const limitSeconds = properties?.messageExpiryInterval || Number.POSITIVE_INFINITY;
    return this.#arrivals.measureAgeMs(arrival) > limitSeconds * 1_000;
  }
}
