/** A voter's state in LevelDB, written synchronously and with little memory. */
import type { Level } from "level";
import { messageOf } from "#lib/errors.ts";
import { damagedStateError } from "#store/layout.ts";
import type { BackendEntry, BackendOperation, BackendRange, StateBackend } from "#store/state-backend.ts";
import { compactRange, isDamaged, leastOpenFiles, openLevel } from "./open-level.ts";

/** Sorts after every key. */
const pastLastKey = "\uffff";

/**
 * LevelDB's settings; it may hold two write buffers and one cache. A typical checkpoint fits in one buffer, which
 * avoids many small level-0 files. Values compress well, and the operating system caches the files anyway.
 */
const settings = { compression: true, writeBufferSize: 1 << 20, cacheSize: 1 << 20, maxOpenFiles: leastOpenFiles };

export class LevelStateBackend implements StateBackend {
  readonly #level: Level;

  private constructor(level: Level) {
    this.#level = level;
  }

  /** Opens or makes the database in `directory`. Throws `TerminalError` when it is damaged or in use. */
  static async open(directory: string): Promise<LevelStateBackend> {
    try {
      return new LevelStateBackend(await openLevel(directory, settings));
    } catch (error) {
      throw isDamaged(error) ? damagedStateError(messageOf(error)) : error;
    }
  }

  async get(key: string): Promise<string | undefined> {
    const [value] = await this.#level.getMany([key]);
    return value;
  }

  /** Reads the keys from one snapshot, which LevelDB takes at the moment of the call. */
  getMany(keys: readonly string[]): Promise<readonly (string | undefined)[]> {
    return this.#level.getMany(Array.from(keys));
  }

  async *scan(range: BackendRange): AsyncGenerator<BackendEntry> {
    const { from, to, limit = -1, reverse = false } = range;
    for await (const [key, value] of this.#level.iterator({ gte: from, lt: to, limit, reverse })) yield { key, value };
  }

  async write(batch: readonly BackendOperation[]): Promise<void> {
    const operations = batch.map((operation) =>
      operation.type === "put" ? operation : ({ type: "del", key: operation.key } as const),
    );
    await this.#level.batch(operations, { sync: true });
    // LevelDB keeps a large batch in memory until the next write, which may never come on an idle fleet. Compacting an
    // empty range flushes the write buffer to a table and does nothing else.
    const size = batch.reduce((sum, each) => sum + each.key.length + (each.type === "put" ? each.value.length : 0), 0);
    if (size > settings.writeBufferSize) await compactRange(this.#level, pastLastKey, pastLastKey);
  }

  close(): Promise<void> {
    return this.#level.close();
  }
}
