/** The board's record of one copied volume, in memory and on the disk. Calls that change it must not overlap. */
import { sameJson } from "#lib/same-json.ts";
import type { CopyFiles, VolumeRecord } from "./ports.ts";

export class StoredRecord {
  readonly #files: CopyFiles;
  readonly #volume: string;
  #value: VolumeRecord;

  constructor(files: CopyFiles, volume: string, value: VolumeRecord) {
    this.#files = files;
    this.#volume = volume;
    this.#value = value;
  }

  get value(): VolumeRecord {
    return this.#value;
  }

  /** Writes the record if `change` alters it. */
  async update(change: Partial<VolumeRecord>): Promise<void> {
    const value = { ...this.#value, ...change };
    if (sameJson(value, this.#value)) return;
    await this.#files.writeRecord(this.#volume, value);
    this.#value = value;
  }

  async delete(): Promise<void> {
    await this.#files.writeRecord(this.#volume, undefined);
    this.#value = { directory: this.#value.directory };
  }
}
