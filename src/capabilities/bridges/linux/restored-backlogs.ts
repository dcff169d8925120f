/**
 * Copies the messages of former bridges, which an administrator has taken from the trash, to the end of a bridge's
 * backlog. A message leaves its old queue only when the backlog has it, so a power cut repeats some but loses none.
 */
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import pLimit from "p-limit";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import type { Clock } from "#lib/clock.ts";
import { FileDisk } from "#platform/disk/file-disk.ts";
import { systemRandom } from "#platform/host/system-clock.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";
import type { BridgeFigures } from "#protocol/telemetry/bridge-figures.ts";
import { ArrivalClock } from "../board/arrival-clock.ts";
import { Deadline } from "../board/deadline.ts";
import type { Forwarder } from "../board/forwarder.ts";
import type { StoredMessage } from "../board/stored-group.ts";
import { MessageQueue } from "./queue/message-queue.ts";
import { RetainedOrder } from "./queue/retained-order.ts";
import { restoredName } from "./restored-name.ts";

/** A directory is renamed before its removal, so that a power cut leaves no half of it to be sent again. */
const copiedName = ".copied";
/** The limits of the bridge apply once it has the messages, and count what they drop. */
const withoutLimits = { bytes: Number.MAX_SAFE_INTEGER, ageMs: Number.POSITIVE_INFINITY, inMemory: false };
/** One write takes about this much. */
const batch = { messagesMax: 200, bytesMax: 64 * 1_024 };
const spaceCheckMs = 1_000;
const failureRetryMs = 60_000;

export interface RestoredBacklogsOptions {
  /** The bridge's directory. */
  readonly directory: string;
  readonly clock: Clock;
  /** Returns the time, or undefined while the board's clock may be wrong. */
  readonly certainMs: () => number | undefined;
  readonly forwarder: Pick<Forwarder, "appendRestored" | "countDamaged" | "hasSpaceFor">;
  /** Whether the bridge has set or removed a retained message on this topic, which an old one must not undo. */
  readonly mayHaveHadRetained: (topic: string) => boolean;
  readonly onError: (error: unknown) => void;
}

interface FormerBridge {
  /** The parked messages, and then the backlog. */
  readonly queues: readonly MessageQueue[];
  readonly parkedRetained: RetainedOrder;
}

export class RestoredBacklogs {
  readonly #options: RestoredBacklogsOptions;
  readonly #parent: string;
  /** By the names of their directories. */
  readonly #bridges = new Map<string, FormerBridge>();
  readonly #lock = pLimit(1);
  readonly #nextStep: Deadline;
  #isLoaded = false;

  constructor(options: RestoredBacklogsOptions) {
    this.#options = options;
    this.#parent = join(options.directory, restoredName);
    this.#nextStep = new Deadline(options.clock, () => void this.#run(() => this.#copyBatch()));
  }

  /** Adds the messages that are still here to a bridge's figures. Queues that cannot be opened count as one. */
  addToFigures(figures: BridgeFigures): BridgeFigures {
    const sum = { ...figures, backlogMessages: figures.backlogMessages + (this.#isLoaded ? 0 : 1) };
    for (const queue of this.#listQueues().filter(({ length }) => length > 0)) {
      const { bytes, oldestAgeMs } = queue.measureBacklog();
      sum.backlogMessages += queue.length;
      sum.backlogBytes += bytes;
      sum.oldestAgeSeconds = Math.max(sum.oldestAgeSeconds ?? 0, Math.floor(oldestAgeMs / 1_000));
    }
    return sum;
  }

  /** Looks for new directories, and begins to copy their messages. Never rejects. */
  load(): Promise<void> {
    return this.#run(() => this.#openAll());
  }

  close(): Promise<void> {
    this.#nextStep.stop();
    return this.#lock(async () => {
      for (const queue of this.#listQueues()) await queue.close();
    });
  }

  #listQueues(): MessageQueue[] {
    return Array.from(this.#bridges.values()).flatMap(({ queues }) => queues);
  }

  /** `step` returns the time until the next one. */
  #run(step: () => Promise<number>): Promise<void> {
    return this.#lock(async () => {
      try {
        const delayMs = await step();
        if (this.#bridges.size > 0 || !this.#isLoaded) this.#nextStep.runWithin(delayMs);
      } catch (error) {
        this.#options.onError(error);
        this.#nextStep.runWithin(failureRetryMs);
      }
    });
  }

  async #openAll(): Promise<number> {
    this.#isLoaded = false;
    await rm(join(this.#parent, copiedName), { recursive: true, force: true });
    // A directory that cannot be opened must not keep the others waiting.
    const failures: unknown[] = [];
    for (const name of await listDirectory(this.#parent))
      await this.#open(name).catch((error: unknown) => failures.push(error));
    if (failures.length > 0) throw failures[0];
    this.#isLoaded = true;
    return 0;
  }

  async #open(name: string): Promise<void> {
    if (this.#bridges.has(name)) return;
    const directory = join(this.#parent, name);
    // The former bridge may have been deleted before it had copied such a directory itself.
    for (const inner of await listDirectory(join(directory, restoredName))) {
      if (inner === copiedName) continue;
      await rename(join(directory, restoredName, inner), join(this.#parent, inner));
      await syncDirectory(this.#parent);
      await this.#open(inner);
    }
    const parkedDisk = await FileDisk.open(join(directory, "parked"));
    const backlogDisk = await FileDisk.open(join(directory, "backlog"));
    const parkedRetained = await RetainedOrder.open(parkedDisk);
    const parked = await this.#openQueue(parkedDisk);
    const backlog = await this.#openQueue(backlogDisk).catch(async (error: unknown) => {
      await parked.close();
      throw error;
    });
    this.#bridges.set(name, { queues: [parked, backlog], parkedRetained });
  }

  #openQueue(disk: FileDisk): Promise<MessageQueue> {
    const { clock, certainMs, onError } = this.#options;
    return MessageQueue.open({
      disk,
      keep: withoutLimits,
      clock,
      arrivals: new ArrivalClock(clock, certainMs, systemRandom),
      onMessages: () => {},
      onDrop: () => {},
      onDiskError: (error) => error !== undefined && onError(error),
    });
  }

  async #copyBatch(): Promise<number> {
    const { forwarder, mayHaveHadRetained } = this.#options;
    const [first] = this.#bridges;
    if (first === undefined) return this.#openAll();
    const [name, { queues, parkedRetained }] = first;
    const queue = queues.find(({ length }) => length > 0);
    if (queue === undefined) return this.#remove(name, queues);
    const messages = await readBatch(queue, (count) => forwarder.countDamaged(count));
    if (!forwarder.hasSpaceFor(measurePayloads(messages))) return spaceCheckMs;
    const copy = (message: StoredMessage) => {
      const isParked = message.cause !== undefined;
      const isLatest = isParked
        ? parkedRetained.noteParked(message) && parkedRetained.mayRetain(message)
        : message.retain;
      return forwarder.appendRestored({ ...message, retain: isLatest && !mayHaveHadRetained(message.topic) });
    };
    const results = await Promise.allSettled(messages.map(copy));
    for (const result of results) {
      if (result.status === "rejected") throw result.reason;
      queue.release(queue.state.cursor + 1, "moved");
    }
    await queue.flush({ savesState: true });
    return 0;
  }

  async #remove(name: string, queues: readonly MessageQueue[]): Promise<number> {
    for (const queue of queues) await queue.close();
    await rename(join(this.#parent, name), join(this.#parent, copiedName));
    this.#bridges.delete(name);
    await syncDirectory(this.#parent);
    return this.#openAll();
  }
}

/** Reads the oldest messages, up to a damaged place. Gives up a damaged place at the queue's beginning. */
async function readBatch(queue: MessageQueue, onDamage: (count: number) => void): Promise<StoredMessage[]> {
  const messages: StoredMessage[] = [];
  while (messages.length < Math.min(queue.length, batch.messagesMax) && measurePayloads(messages) < batch.bytesMax) {
    const wanted = queue.state.cursor + messages.length;
    const read = await queue.read(wanted);
    if (read.from > wanted) {
      if (messages.length > 0) break;
      queue.release(read.from, "damaged");
      onDamage(read.from - wanted);
    }
    messages.push(...read.messages);
  }
  return messages;
}

function measurePayloads(messages: readonly StoredMessage[]): number {
  return messages.reduce((sum, { payload }) => sum + payload.length, 0);
}
