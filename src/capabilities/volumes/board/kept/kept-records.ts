/** The board's file of kept data. Each volume is in one record at most, and one write changes all volumes of a record. */
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import { jsonAs } from "#lib/parse-json.ts";
import type { VolumeDirectories } from "../volume-directories.ts";
import { type KeptRecord, keptRecordSchema } from "./plan.ts";

const fileName = ".updates.json";

export class KeptRecords {
  readonly #directories: VolumeDirectories;
  readonly #writes = pLimit(1);
  #all: readonly KeptRecord[];

  private constructor(directories: VolumeDirectories, all: readonly KeptRecord[]) {
    this.#directories = directories;
    this.#all = all;
  }

  /** A damaged file counts as empty: no undo then changes any data, and the trash still has what was kept. */
  static async open(directories: VolumeDirectories): Promise<KeptRecords> {
    const text = await readFile(join(directories.volumesDirectory, fileName), "utf8").catch(() => "");
    return new KeptRecords(directories, jsonAs(z.array(keptRecordSchema), text) ?? []);
  }

  get all(): readonly KeptRecord[] {
    return this.#all;
  }

  find(volume: string): KeptRecord | undefined {
    return this.#all.find(({ volumes }) => volumes.some(({ name }) => name === volume));
  }

  /** Replaces the records that share a volume with this one. It counts in memory at once, also if the write fails. */
  put(record: KeptRecord): Promise<void> {
    const replaced = record.volumes.map(({ name }) => this.find(name));
    return this.#replaceAll([...this.#all.filter((each) => !replaced.includes(each)), record]);
  }

  remove(record: KeptRecord): Promise<void> {
    return this.#replaceAll(this.#all.filter((each) => each !== record));
  }

  async #replaceAll(all: readonly KeptRecord[]): Promise<void> {
    const { calls, volumesDirectory, changes } = this.#directories;
    this.#all = all;
    await this.#writes(() => calls.writeDurably(join(volumesDirectory, fileName), JSON.stringify(this.#all)));
    changes.send({ type: "changed" });
  }
}
