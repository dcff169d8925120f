/**
 * Stores a board's slice and its fleet part on the board's disk. A board may have to start pods from a damaged SD card
 * while offline. So each object has a checksum and is uncompressed, which limits damage to that object. A database that
 * does not open is rebuilt from its readable parts. The voter then notices the difference and sends the whole slice
 * again.
 */
import { rm } from "node:fs/promises";
import type { Level } from "level";
import type { SliceStore } from "#agent/ports/slice-store.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import type { FleetChange } from "#protocol/fleet-part.ts";
import { compactRange, isDamaged, leastOpenFiles, openLevel, repairLevel } from "./open-level.ts";
import type { SecretCipher, SlicePart } from "./slice-record.ts";
import { decodeRecord, describeDamaged, encodeRecord, isPodProgress, recordKey, recordRange } from "./slice-record.ts";

const settings = { compression: false, writeBufferSize: 256 << 10, cacheSize: 256 << 10, maxOpenFiles: leastOpenFiles };
/** This key exists once the board has received a slice, even an empty one. */
const toldKey = "told";

export class LevelSliceStore implements SliceStore {
  readonly #directory: string;
  readonly #cipher: SecretCipher;
  readonly #logger: Logger;
  #level: Level;
  /** Set when LevelDB cannot read all its files. The database is then recreated with the next whole slice. */
  #unreadable = false;
  /** Fleet objects to store with the next write, by key. Undefined means deletion. */
  readonly #kept = new Map<string, SliceObject | undefined>();
  /** Resolves when the current write ends. Writes are serialized, because one may reopen the database. */
  #written: Promise<void> = Promise.resolve();

  private constructor(directory: string, cipher: SecretCipher, logger: Logger, level: Level) {
    this.#directory = directory;
    this.#cipher = cipher;
    this.#logger = logger;
    this.#level = level;
  }

  /**
   * Opens or creates the database in `directory`. Throws `TerminalError` if another process has locked it, and a plain
   * error for temporary problems such as a full disk.
   */
  static async open(directory: string, cipher: SecretCipher, logger: Logger): Promise<LevelSliceStore> {
    try {
      return new LevelSliceStore(directory, cipher, logger, await openLevel(directory, settings));
    } catch (error) {
      if (!isDamaged(error)) throw error;
      logger.error("the database of the board's desired state is damaged: rebuilding it from the readable parts", {
        reason: messageOf(error),
      });
      await repairLevel(directory);
      return new LevelSliceStore(directory, cipher, logger, await openLevel(directory, settings));
    }
  }

  async load(): Promise<readonly SliceObject[] | undefined> {
    const records = await this.#readRecords("object");
    const told = records.size > 0 || (await this.#level.get(toldKey)) !== undefined;
    return told ? this.#decode(records) : undefined;
  }

  async loadFleet(): Promise<readonly SliceObject[]> {
    return this.#decode(await this.#readRecords("fleet"));
  }

  async loadSaved(): Promise<readonly SliceObject[]> {
    return this.#decode(await this.#readRecords("kept"), describeDamaged);
  }

  changeSaved(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void> {
    const keyOf = (key: string) => recordKey("kept", key);
    const entries = upserts.map((object) => [keyOf(sliceKey(object)), this.#encode("kept", object)] as const);
    return this.#enqueueWrite(async () => void (await this.#write([...toDeletions(removes.map(keyOf)), ...entries])));
  }

  change(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void> {
    return this.#enqueueWrite(async () => {
      await this.#write([...toDeletions(removes.map(keyInSlice)), ...this.#encodeSlice(upserts)]);
    });
  }

  replace(objects: readonly SliceObject[]): Promise<void> {
    return this.#enqueueWrite(async () => {
      const records = await this.#readRecords("object");
      if (this.#unreadable) await this.#recreateDatabase();
      const wrote = await this.#write([...toDeletions(records.keys()), ...this.#encodeSlice(objects)]);
      // Move the data from LevelDB's log to a table, where a damaged byte loses one entry, not a whole batch.
      if (wrote) await compactRange(this.#level, recordRange("object").gte, toldKey);
    });
  }

  keepFleet({ upserts, removes }: FleetChange): void {
    for (const key of removes) this.#kept.set(recordKey("fleet", key), undefined);
    for (const object of upserts) this.#kept.set(recordKey("fleet", sliceKey(object)), object);
  }

  writeFleet(): Promise<void> {
    return this.#enqueueWrite(async () => void (await this.#write([])));
  }

  async close(): Promise<void> {
    await this.writeFleet().catch((error: unknown) => {
      this.#logger.error("cannot save the latest data about the fleet", { reason: messageOf(error) });
    });
    await this.#level.close();
  }

  /**
   * After a failed write (a full disk, or a background error), LevelDB refuses all writes until it is reopened. So this
   * method reopens it and retries once.
   */
  #enqueueWrite(write: () => Promise<void>): Promise<void> {
    const written = this.#written.then(() => this.#writeWithReopen(write));
    this.#written = written.catch(() => {});
    return written;
  }

  async #writeWithReopen(write: () => Promise<void>): Promise<void> {
    try {
      await write();
    } catch (error) {
      this.#logger.error("cannot write the board's desired state: reopening its database", {
        reason: messageOf(error),
      });
      // The database may already be closed, if reopening it failed earlier.
      await this.#level.close();
      this.#level = await openLevel(this.#directory, settings);
      await write();
    }
  }

  #decode(records: ReadonlyMap<string, string>, standIn?: (key: string) => SliceObject): readonly SliceObject[] {
    const objects: SliceObject[] = [];
    for (const [key, record] of records) {
      const object = decodeRecord(key, record, this.#cipher);
      if (object === undefined) this.#logger.error("ignoring a damaged object in the board's desired state", { key });
      const kept = object ?? standIn?.(key);
      if (kept !== undefined) objects.push(kept);
    }
    return objects;
  }

  /** Encodes the objects as records, and adds the marker that a slice was received. */
  #encodeSlice(objects: readonly SliceObject[]): readonly (readonly [string, string])[] {
    const entries = objects.map((object) => [keyInSlice(sliceKey(object)), this.#encode("object", object)] as const);
    return [...entries, [toldKey, ""]];
  }

  #encode(part: SlicePart, object: SliceObject): string {
    return encodeRecord(part, object, this.#cipher);
  }

  /** Writes the changed records and the pending fleet objects. For a repeated key, the later record wins. */
  async #write(records: Iterable<readonly [string, string | undefined]>): Promise<boolean> {
    const wanted = new Map(records);
    const kept = Array.from(this.#kept);
    for (const [key, object] of kept) wanted.set(key, object && this.#encode("fleet", object));
    const present = await this.#level.getMany(Array.from(wanted.keys()));
    const changed = Array.from(wanted).filter(([, record], at) => record !== present[at]);
    const operations = changed.map(([key, value]) =>
      value === undefined ? ({ type: "del", key } as const) : ({ type: "put", key, value } as const),
    );
    const decode = (key: string, record: string | undefined) =>
      record === undefined ? undefined : decodeRecord(key, record, this.#cipher);
    const sync = Array.from(wanted).some(
      ([key, record], at) => record !== present[at] && !isPodProgress(decode(key, present[at]), decode(key, record)),
    );
    if (changed.length > 0) await this.#level.batch(operations, { sync });
    for (const [key, object] of kept) if (this.#kept.get(key) === object) this.#kept.delete(key);
    return changed.length > 0;
  }

  /** Reads all readable records of a part: forwards, and after an error also backwards from the end. */
  async #readRecords(part: SlicePart): Promise<Map<string, string>> {
    const records = new Map<string, string>();
    for (const reverse of [false, true]) {
      try {
        const range = { ...recordRange(part), reverse };
        for await (const [key, record] of this.#level.iterator(range)) records.set(key, record);
        break;
      } catch (error) {
        this.#unreadable = true;
        this.#logger.error("part of the board's desired state is unreadable", { reason: messageOf(error) });
      }
    }
    return records;
  }

  /** Recreates the database. After a crash before the next write, the board has no slice, so it removes no pods. */
  async #recreateDatabase(): Promise<void> {
    const fleet = this.#decode(await this.#readRecords("fleet"));
    const own = await this.#readRecords("kept");
    const newer = Array.from(this.#kept);
    this.keepFleet({ upserts: fleet, removes: [] });
    for (const [key, object] of newer) this.#kept.set(key, object);
    await this.#level.close();
    await rm(this.#directory, { recursive: true });
    this.#level = await openLevel(this.#directory, settings);
    this.#unreadable = false;
    await this.#write(own);
  }
}

function keyInSlice(key: string): string {
  return recordKey("object", key);
}

function toDeletions(keys: Iterable<string>): readonly (readonly [string, undefined])[] {
  return Array.from(keys, (key) => [key, undefined]);
}
