/**
 * Makes space for data that arrives for one volume. Users can order that, so it takes nothing from the trash that is
 * another namespace's only data, and leaves enough free that the board's checks of its disks take none either.
 */

import { basename, dirname } from "node:path";
import { type FreeSpace, isBelowFreeSpaceReserve } from "#agent/disk/free-space.ts";
import type { DiskSpace } from "#agent/ports/machine.ts";
import { byteText, formatMegabytes } from "#lib/byte-text.ts";
import type { Clock } from "#lib/clock.ts";
import { trashedFilePrefix } from "../../contract/directory-names.ts";
import { type ArrivalSpace, NoSpaceError } from "../../contract/volume-access.ts";
import type { DiskCalls } from "../disk-calls.ts";
import { endangers, hasAmpleSpace } from "./others-data.ts";
import { groupByApplication, isOnlyData, spaceWithout, type TrashEntry } from "./plan.ts";
import type { Trash } from "./trash.ts";

export interface VolumeSpaceOptions {
  readonly trash: Trash;
  readonly freeSpace: FreeSpace;
  readonly calls: DiskCalls;
  readonly clock: Clock;
  /** The volume's directory, which may not exist yet. */
  readonly directory: string;
  /** The namespace of the volume's claim. If it is unknown, all only data counts as another's. */
  readonly namespace: string | undefined;
  /** The path in the volume, if a single file arrives. */
  readonly file: string | undefined;
}

export class VolumeSpace implements ArrivalSpace {
  readonly #options: VolumeSpaceOptions;

  constructor(options: VolumeSpaceOptions) {
    this.#options = options;
  }

  /** Throws `NoSpaceError` if `bytes` could not be given space. Removes nothing, because they may never come. */
  async require(bytes: number): Promise<void> {
    const space = await this.#readSpace();
    if (hasAmpleSpace(this.#options.freeSpace, space, bytes)) return;
    const { trash } = this.#options;
    await trash.measureAll(await trash.listRemovable(space.device));
    await this.#requirePossible(bytes, (entry) => this.#mayTake(entry));
  }

  async make(bytes: number, confirmNeed?: () => Promise<unknown>): Promise<void> {
    const before = await this.#readSpace();
    if (hasAmpleSpace(this.#options.freeSpace, before, bytes)) return;
    const { trash } = this.#options;
    const mayTake = (entry: TrashEntry) => this.#mayTake(entry);
    const entries = await this.#requirePossible(bytes, mayTake);
    const ofOthers = entries.filter((entry) => !mayTake(entry));
    const isShort = (space: DiskSpace) =>
      isBelowFreeSpaceReserve(space, bytes) || this.#endangers(ofOthers, space, bytes);
    if (!entries.some(mayTake) || !isShort(before)) return;
    await confirmNeed?.();
    // The trash collector reports failed removals.
    await trash.removeWhile(before.device, isShort, bytes, mayTake).catch(() => {});
    await this.#requirePossible(bytes, () => false);
  }

  /** Passes each chunk on when there is space for it. Throws `NoSpaceError`. */
  async *makeAsNeeded(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      await this.make(chunk.length);
      yield chunk;
    }
  }

  #endangers(entries: readonly TrashEntry[], space: DiskSpace, bytes: number): boolean {
    const { freeSpace, clock } = this.#options;
    return endangers(freeSpace, groupByApplication(entries, clock.monotonicMs()), space, bytes);
  }

  #readSpace(): Promise<DiskSpace> {
    return this.#options.calls.space(dirname(this.#options.directory));
  }

  #mayTake(entry: TrashEntry): boolean {
    const { clock, directory, namespace } = this.#options;
    if (!isOnlyData(entry, clock.monotonicMs())) return true;
    const { origin, name } = entry.note;
    // If the note of a single file has no origin, its name tells the volume.
    return origin === undefined ? name === trashedFilePrefix + basename(directory) : origin.namespace === namespace;
  }

  /** Throws `NoSpaceError` unless `bytes` have space without the entries that `mayGo`. Returns all entries of the disk. */
  async #requirePossible(bytes: number, mayGo: (entry: TrashEntry) => boolean): Promise<readonly TrashEntry[]> {
    const { trash } = this.#options;
    const look = async () => {
      const space = await this.#readSpace();
      const entries = await trash.listRemovable(space.device);
      return { entries, refusal: this.#explainRefusal(entries, space, bytes, mayGo) };
    };
    const first = await look();
    if (first.refusal === undefined) return first.entries;
    // An entry that is being removed is neither listed nor free.
    await trash.waitForRemovals();
    const { entries, refusal } = await look();
    if (refusal !== undefined) throw new NoSpaceError(refusal);
    return entries;
  }

  #explainRefusal(
    entries: readonly TrashEntry[],
    space: DiskSpace,
    bytes: number,
    mayGo: (entry: TrashEntry) => boolean,
  ): string | undefined {
    const { file } = this.#options;
    const ofOthers = entries.filter((entry) => !this.#mayTake(entry));
    const atBest = spaceWithout(entries.filter(mayGo), space);
    if (spaceWithout(ofOthers, atBest).freeBytes < bytes)
      return file === undefined
        ? `the volume needs ${formatMegabytes(bytes)} MB, and this board has ${formatMegabytes(space.freeBytes)} MB free: free some space`
        : `${file} needs ${byteText(bytes)}, and the board's disk has ${byteText(space.freeBytes)} free: free some space`;
    const isSafe = !this.#endangers(ofOthers, space, bytes) || !this.#endangers(ofOthers, atBest, bytes);
    if (isSafe && atBest.freeBytes >= bytes) return undefined;
    // Without names, which are not for this namespace, and without figures, which would change a report with each attempt.
    return `the board's disk is too full for ${file ?? "the volume"}, because the trash has the only data of another namespace, which would have to go: free some space, or ask an administrator, who has the right to remove that data with \`bramble volume trash empty\``;
  }
}
