/**
 * A board's slice on its own disk, and beside it what the board was told of the fleet.
 *
 * Cards rot, and a board may have to start its pods from a damaged slice with nobody to ask. So every object carries
 * its checksum and lies uncompressed, where damage stays with the object that it hits; a database that does not open
 * is rebuilt from what can be read. The slice then differs from what the voter knows, who sends it anew as a whole.
 */
import { rm } from "node:fs/promises";
import type { Level } from "level";
import type { SliceStore } from "../../agent/ports/slice-store.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import { type SliceObject, sliceKey } from "../../protocol/board-link.ts";
import type { FleetChange } from "../../protocol/fleet-part.ts";
import { compactRange, isDamaged, leastOpenFiles, openLevel, repairLevel } from "./open-level.ts";
import type { SecretCipher, SlicePart } from "./slice-record.ts";
import { decodeRecord, encodeRecord, recordKey, recordRange } from "./slice-record.ts";

const settings = { compression: false, writeBufferSize: 256 << 10, cacheSize: 256 << 10, maxOpenFiles: leastOpenFiles };
/** Present once the board has been told its slice, be it an empty one. */
const toldKey = "told";

export class LevelSliceStore implements SliceStore {
  readonly #directory: string;
  readonly #cipher: SecretCipher;
  readonly #logger: Logger;
  #level: Level;
  /** Set when LevelDB cannot read all of its files: the next whole slice gets new ones. */
  #unreadable = false;
  /** Goes to the disk with the next write, by key; undefined removes. */
  readonly #kept = new Map<string, SliceObject | undefined>();
  /** Ends with the write under way: while one opens the database anew, nobody else may use it. */
  #written: Promise<void> = Promise.resolve();

  private constructor(directory: string, cipher: SecretCipher, logger: Logger, level: Level) {
    this.#directory = directory;
    this.#cipher = cipher;
    this.#logger = logger;
    this.#level = level;
  }

  /**
   * Opens or makes the database in `directory`. Throws `TerminalError` when another process holds it, and an error that
   * says why where the board cannot open it now, as on a full disk.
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
    const records = await this.#records("object");
    const told = records.size > 0 || (await this.#level.get(toldKey)) !== undefined;
    return told ? this.#decode(records) : undefined;
  }

  async loadFleet(): Promise<readonly SliceObject[]> {
    return this.#decode(await this.#records("fleet"));
  }

  async loadKept(): Promise<readonly SliceObject[]> {
    return this.#decode(await this.#records("kept"));
  }

  changeKept(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void> {
    const keyOf = (key: string) => recordKey("kept", key);
    const entries = upserts.map((object) => [keyOf(sliceKey(object)), this.#encode("kept", object)] as const);
    return this.#writing(async () => void (await this.#write([...removed(removes.map(keyOf)), ...entries])));
  }

  change(upserts: readonly SliceObject[], removes: readonly string[]): Promise<void> {
    return this.#writing(async () => {
      await this.#write([...removed(removes.map(keyInSlice)), ...this.#entriesOf(upserts)]);
    });
  }

  replace(objects: readonly SliceObject[]): Promise<void> {
    return this.#writing(async () => {
      const records = await this.#records("object");
      if (this.#unreadable) await this.#startAnew();
      const wrote = await this.#write([...removed(records.keys()), ...this.#entriesOf(objects)]);
      // Out of LevelDB's log, where one damaged byte costs a whole batch, into a table, where it costs an entry.
      if (wrote) await compactRange(this.#level, recordRange("object").gte, toldKey);
    });
  }

  keepFleet({ upserts, removes }: FleetChange): void {
    for (const key of removes) this.#kept.set(recordKey("fleet", key), undefined);
    for (const object of upserts) this.#kept.set(recordKey("fleet", sliceKey(object)), object);
  }

  writeFleet(): Promise<void> {
    return this.#writing(async () => void (await this.#write([])));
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
  #writing(write: () => Promise<void>): Promise<void> {
    const written = this.#written.then(() => this.#writeOrOpenAnew(write));
    this.#written = written.catch(() => {});
    return written;
  }

  async #writeOrOpenAnew(write: () => Promise<void>): Promise<void> {
    try {
      await write();
    } catch (error) {
      this.#logger.error("cannot write the board's desired state: reopening its database", {
        reason: messageOf(error),
      });
      // Closed already where an earlier write failed and it could not be opened.
      await this.#level.close();
      this.#level = await openLevel(this.#directory, settings);
      await write();
    }
  }

  #decode(records: ReadonlyMap<string, string>): readonly SliceObject[] {
    const objects: SliceObject[] = [];
    for (const [key, record] of records) {
      const object = decodeRecord(key, record, this.#cipher);
      if (object !== undefined) objects.push(object);
      else this.#logger.error("ignoring a damaged object in the board's desired state", { key });
    }
    return objects;
  }

  /** The records of a slice that was told. */
  #entriesOf(objects: readonly SliceObject[]): readonly (readonly [string, string])[] {
    const entries = objects.map((object) => [keyInSlice(sliceKey(object)), this.#encode("object", object)] as const);
    return [...entries, [toldKey, ""]];
  }

  #encode(part: SlicePart, object: SliceObject): string {
    return encodeRecord(part, object, this.#cipher);
  }

  /** Writes what differs from what is there, and what was kept. Of two records with one key the later counts. */
  async #write(records: Iterable<readonly [string, string | undefined]>): Promise<boolean> {
    const wanted = new Map(records);
    const kept = Array.from(this.#kept);
    for (const [key, object] of kept) wanted.set(key, object && this.#encode("fleet", object));
    const present = await this.#level.getMany(Array.from(wanted.keys()));
    const changed = Array.from(wanted).filter(([, record], at) => record !== present[at]);
    const operations = changed.map(([key, value]) =>
      value === undefined ? ({ type: "del", key } as const) : ({ type: "put", key, value } as const),
    );
    if (changed.length > 0) await this.#level.batch(operations, { sync: true });
    for (const [key, object] of kept) if (this.#kept.get(key) === object) this.#kept.delete(key);
    return changed.length > 0;
  }

  /** All that can be read of a part: from the first on and, where that breaks off, from the last on. */
  async #records(part: SlicePart): Promise<Map<string, string>> {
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

  /** A crash before the next write leaves a board that was never told its slice, and so removes nothing. */
  async #startAnew(): Promise<void> {
    const fleet = this.#decode(await this.#records("fleet"));
    const own = await this.#records("kept");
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

function removed(keys: Iterable<string>): readonly (readonly [string, undefined])[] {
  return Array.from(keys, (key) => [key, undefined]);
}
