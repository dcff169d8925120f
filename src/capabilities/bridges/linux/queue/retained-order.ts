/**
 * Keeps a parked retained message from replacing a newer one at the destination: it is then sent without the flag.
 *
 * A newer message that is parked too is found again at each start. One that was delivered leaves a mark: an empty file,
 * whose name has the topic's hash and the message's number.
 */
import { ignoreCodes } from "#lib/errors.ts";
import { fnv1a } from "#lib/fnv.ts";
import type { Disk } from "#replication/log/disk.ts";
import type { StoredMessage } from "../../board/stored-group.ts";

const topicsMax = 10_000;
/** The key of a mark that applies to every topic. */
const allTopics = "all";

export class RetainedOrder {
  readonly #disk: Disk;
  /** For each topic's key, the lowest and the highest number of its parked retained messages. */
  readonly #parked = new Map<string, { oldest: number; newest: number }>();
  /** For each key, the number below which parked messages are outdated. */
  readonly #marks = new Map<string, number>();

  static async open(disk: Disk): Promise<RetainedOrder> {
    const order = new RetainedOrder(disk);
    for (const name of await disk.list()) {
      const [, key, number] = /^(\w+)-(\d+)\.replaced$/.exec(name) ?? [];
      if (key !== undefined) order.#marks.set(key, Math.max(Number(number), order.#findMark(key)));
    }
    return order;
  }

  private constructor(disk: Disk) {
    this.#disk = disk;
  }

  /** Returns whether the message may be stored with the flag. It may not if too many topics are followed already. */
  noteParked({ topic, retain, number }: StoredMessage): boolean {
    if (!retain) return false;
    const key = this.#toKey(topic);
    if (!this.#parked.has(key) && this.#parked.size >= topicsMax) return false;
    const { oldest = number, newest = number } = this.#parked.get(key) ?? {};
    this.#parked.set(key, { oldest: Math.min(oldest, number), newest: Math.max(newest, number) });
    return true;
  }

  mayRetain({ topic, retain, number }: StoredMessage): boolean {
    if (!retain) return false;
    const key = this.#toKey(topic);
    const newest = this.#parked.get(key)?.newest ?? Number.POSITIVE_INFINITY;
    return number >= Math.max(newest, this.#findMark(key), this.#findMark(allTopics));
  }

  /** If this returns a promise, the message must stay in its queue until that has resolved. */
  noteDelivered({ topic, retain, number }: StoredMessage): Promise<void> | undefined {
    if (!retain || this.#parked.size === 0) return undefined;
    const key = this.#toKey(topic);
    const parked = this.#parked.get(key);
    if (parked === undefined || number <= parked.oldest) return undefined;
    return this.#findMark(key) >= Math.min(number, parked.newest + 1) ? undefined : this.#writeMark(key, number);
  }

  /** Call this if any topic may have got a newer retained message than those below this number. */
  async outdateAll(number: number): Promise<void> {
    if (number > this.#findMark(allTopics)) await this.#writeMark(allTopics, number);
  }

  /** Call this when the disk has no parked message. */
  forgetParked(): void {
    this.#parked.clear();
  }

  /** Call this when all parked messages have been noted. */
  async removeUnneededMarks(): Promise<void> {
    for (const key of this.#marks.keys()) if (key !== allTopics && !this.#parked.has(key)) this.#marks.delete(key);
    const needed = new Set(Array.from(this.#marks, ([key, number]) => formatMarkName(key, number)));
    for (const name of await this.#disk.list())
      if (name.endsWith(".replaced") && !needed.has(name)) await this.#disk.remove(name);
  }

  async #writeMark(key: string, number: number): Promise<void> {
    const earlier = this.#findMark(key);
    this.#marks.set(key, number);
    try {
      await this.#disk.create(formatMarkName(key, number), 0).catch(ignoreCodes("EEXIST"));
    } catch (error) {
      this.#marks.set(key, earlier);
      throw error;
    }
    // A file that stays is removed at the next start.
    if (earlier > 0) await this.#disk.remove(formatMarkName(key, earlier)).catch(() => {});
  }

  #findMark(key: string): number {
    return this.#marks.get(key) ?? 0;
  }

  #toKey(topic: string): string {
    return `${fnv1a(topic).toString(36)}_${this.#disk.checksum(Buffer.from(topic)).toString(36)}`;
  }
}

function formatMarkName(key: string, number: number): string {
  return `${key}-${number}.replaced`;
}
