/**
 * The second queue of a bridge, for messages that have not got through. A message is on the disk here before the backlog
 * gives it up, and keeps its number and its time of arrival. Both queues share `keep`.
 */
import type { ForwarderSettings } from "../../board/forwarder.ts";
import type { StoredMessage } from "../../board/stored-group.ts";
import { MessageQueue, type QueueOptions } from "./message-queue.ts";
import { RetainedOrder } from "./retained-order.ts";

/** The part of the disk's reserve that parking leaves free, unless it makes way for a backlog that frees files. */
const reserveShare = 0.5;

export type ParkedOptions = Omit<QueueOptions, "onMessages" | "onGrowth"> & { readonly backlog: MessageQueue };

export class ParkedMessages {
  readonly queue: MessageQueue;
  readonly retained: RetainedOrder;
  /** The message that was parked last, or has failed again last. */
  latest: (Pick<StoredMessage, "topic" | "prefix"> & { readonly cause: number }) | undefined;
  readonly #backlog: MessageQueue;
  /** The numbers of messages that are parked, and still in the backlog: after a power cut, for example. */
  readonly #inBothQueues = new Set<number>();
  #keepBytes: number;
  /** The number of the backlog's oldest message at the start. */
  #firstNumber = 0;
  #loading: Promise<void> | undefined;
  #isMoving = false;
  #isClosed = false;

  /** Must be called before the backlog is written to. */
  static async open(options: ParkedOptions): Promise<ParkedMessages> {
    const { backlog, disk, keep } = options;
    const retained = await RetainedOrder.open(disk);
    const queue = await MessageQueue.open({ ...options, keep: onDisk(keep), onMessages() {}, onGrowth() {} });
    const parked = new ParkedMessages(queue, retained, options);
    if (queue.length === 0) return parked;
    // A backlog that has lost its end would use numbers again, and new messages would be taken for parked ones.
    const [last] = (await queue.read(queue.end - 1)).messages;
    if (last !== undefined) backlog.skipNumbersTo(last.number);
    const [first] = (await backlog.read(backlog.state.cursor)).messages;
    parked.#firstNumber = first?.number ?? backlog.end + backlog.state.numberOffset;
    if (backlog.lacksRetainedMarks) await retained.outdateAll(parked.#firstNumber).catch(options.onDiskError);
    parked.load().catch(options.onDiskError);
    return parked;
  }

  private constructor(queue: MessageQueue, retained: RetainedOrder, { backlog, keep }: ParkedOptions) {
    this.queue = queue;
    this.retained = retained;
    this.#backlog = backlog;
    this.#keepBytes = keep.bytes;
    queue.setReserveShare(reserveShare);
  }

  /** Reads the messages of earlier runs, once. Nothing may be sent before this has resolved. */
  load(): Promise<void> {
    this.#loading ??= this.#readAll().catch((error: unknown) => {
      this.#loading = undefined;
      throw error;
    });
    return this.#loading;
  }

  /** Whether a message of the backlog is parked already. */
  has({ number }: StoredMessage): boolean {
    return this.#inBothQueues.has(number);
  }

  /** Resolves when the message is on the disk. */
  async add(message: StoredMessage, cause: number): Promise<void> {
    if (this.has(message)) return;
    const { topic, prefix, number } = message;
    this.queue.setReserveShare(this.#backlog.wouldFreeFiles ? 0 : reserveShare);
    await this.queue.appendCopy({ ...message, retain: this.retained.noteParked(message) }, { number, cause });
    this.latest = { topic, prefix, cause };
    this.#inBothQueues.add(number);
  }

  noteLeftBacklog({ number }: StoredMessage): void {
    this.#inBothQueues.delete(number);
  }

  /** Call this for a delivered parked message. If this returns a promise, it must stay until that has resolved. */
  noteDelivered(message: StoredMessage): Promise<void> | undefined {
    if (!this.retained.mayRetain(message)) return undefined;
    // After a power cut, the backlog may repeat an older message of its topic. So it must repeat this one too.
    this.#inBothQueues.delete(message.number);
    return this.retained.noteDelivered(message);
  }

  /** A queue gives up only its oldest messages. So those before `end` are appended again, to reach the ones behind. */
  async moveToEnd(end: number): Promise<void> {
    const { queue } = this;
    // On a full disk, this is the only way to free space.
    queue.setReserveShare(0);
    this.#isMoving = true;
    try {
      while (queue.state.cursor < end) {
        const { from, messages } = await queue.read(queue.state.cursor);
        queue.release(Math.min(from, end), "damaged");
        const moved = messages.filter(({ position }) => position >= queue.state.cursor && position < end);
        await Promise.all(moved.map((each) => queue.appendCopy(each, { number: each.number, cause: each.cause ?? 0 })));
        queue.release(Math.min(from + messages.length, end), "moved");
      }
    } finally {
      queue.setReserveShare(reserveShare);
      this.#isMoving = false;
    }
  }

  /** Writes the cursor, so that a power cut does not bring back what has left. */
  async save(): Promise<void> {
    await this.queue.flush({ savesState: true });
    if (this.queue.length === 0) this.retained.forgetParked();
  }

  /** Call this when the backlog has a new segment. If the disk fills up later, a refused message must not hold it up. */
  noteBacklogGrowth(): void {
    this.#trim();
    // A fault of the disk is reported when a message cannot be parked.
    if (this.#backlog.wouldFreeFiles) this.queue.allocateAhead().catch(() => {});
  }

  configure(keep: ForwarderSettings["keep"]): void {
    this.#keepBytes = keep.bytes;
    this.queue.configure(onDisk(keep));
    this.#trim();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#loading?.catch(() => {});
    await this.queue.close();
  }

  /** Keeps both queues within `keep.size`. Parked messages are the older ones, so they are dropped first. */
  #trim(): void {
    // Messages that are moving would be counted twice, and dropped without being gone.
    if (this.queue.length > 0 && !this.#isMoving)
      this.queue.trim(this.#keepBytes - this.#backlog.measureBacklog().bytes);
    this.#backlog.trim();
  }

  async #readAll(): Promise<void> {
    const { queue } = this;
    for (let next = queue.state.cursor; next < queue.end;) {
      if (this.#isClosed) return;
      const { from, messages } = await queue.read(next);
      for (const message of messages) {
        const { topic, prefix, number, cause = 0 } = message;
        this.retained.noteParked(message);
        if (number >= this.#firstNumber) this.#inBothQueues.add(number);
        this.latest = { topic, prefix, cause };
      }
      next = from + messages.length;
    }
    // A read-only disk must not keep messages from being sent.
    await this.retained.removeUnneededMarks().catch(() => {});
  }
}

function onDisk(keep: ForwarderSettings["keep"]): ForwarderSettings["keep"] {
  return { ...keep, inMemory: false };
}
