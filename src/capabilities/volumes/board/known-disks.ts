/** The volumes directories of this board: the default one, and those that StorageClasses name on other disks. */
import { readFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import pLimit from "p-limit";
import { z } from "zod";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import type { DiskCalls } from "./disk-calls.ts";

/** A stored list of the board's volume disks. A disk stays listed without volumes: it may still have trash. */
export class KnownDisks {
  readonly #own: string;
  readonly #record: string;
  readonly #calls: DiskCalls;
  readonly #turns = pLimit(1);
  #others: readonly string[] | undefined;

  constructor(volumesDirectory: string, calls: DiskCalls) {
    this.#own = volumesDirectory;
    this.#record = join(volumesDirectory, ".disks.json");
    this.#calls = calls;
  }

  async all(): Promise<readonly string[]> {
    return [this.#own, ...(await this.#turns(() => this.#readOtherDisks()))];
  }

  async remember(disk: string): Promise<void> {
    if (disk === this.#own) return;
    await this.#turns(async () => {
      const others = await this.#readOtherDisks();
      if (others.includes(disk)) return;
      await this.requireMounted(this.#own);
      await this.#calls.writeDurably(this.#record, JSON.stringify([...others, disk]));
      this.#others = [...others, disk];
    });
  }

  /** Rejects if the disk is missing. Otherwise a volume would start empty in the unmounted mount point. */
  async requireMounted(disk: string): Promise<void> {
    if (disk === this.#own) {
      if (await makeDirectories(disk, 0o700)) await this.#calls.syncDirectory(dirname(disk));
      return;
    }
    await this.#calls.requireAnswer(disk);
    if (!(await pathExists(disk)))
      throw new Error(`${disk} does not exist on this board: mount the disk, or create the directory on it`);
  }

  /** Reads the list of other disks. If it is unreadable, a disk is ignored until a volume names it again. */
  async #readOtherDisks(): Promise<readonly string[]> {
    if (this.#others !== undefined) return this.#others;
    const text = await readFile(this.#record, "utf8").catch(() => "");
    this.#others = z.array(z.string()).safeParse(parseJsonOrUndefined(text)).data ?? [];
    return this.#others;
  }
}
