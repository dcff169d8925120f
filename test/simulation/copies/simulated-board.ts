/** A board with the real code for copies, on a disk in memory. A directory is the list of the writes that it has. */

import { BoardCopies, type BoardCopiesOptions } from "#capabilities/volumes/board/copies/board-copies.ts";
import type { CopyFiles, Moment, VolumeRecord } from "#capabilities/volumes/board/copies/ports.ts";
import {
  DataPositions,
  type PositionFiles,
  type StoredPosition,
} from "#capabilities/volumes/board/positions/data-positions.ts";
import { CopyError } from "#capabilities/volumes/board/transfer/copy-error.ts";
import type { Agree, CopyLink, CopyState, VolumeCopier } from "#capabilities/volumes/board/transfer/ports.ts";
import type { CopyPlan } from "#capabilities/volumes/contract/copy-plan.ts";
import { type Clock, delay } from "#lib/clock.ts";
import { epochMs, fleetDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { type Random, seededRandom } from "#lib/random.ts";
import { untilAborted } from "#lib/until-aborted.ts";

export const volumeName = "pv";
export const directory = "/volumes/pv";

export interface Content {
  readonly writes: readonly number[];
  readonly time: number;
  /** Of a copy. Only a reading of its content finds `hidden` damage. */
  readonly damage?: "hidden" | "seen" | undefined;
}

export interface SimulatedSlice {
  readonly plan: CopyPlan | undefined;
  readonly isDeleted: boolean;
  /** The id of the claim's pod on this board. */
  readonly pod: number | undefined;
}

export interface BoardWorld {
  readonly clock: Clock;
  readonly random: Random;
  /** Undefined if the other board cannot be reached. */
  reach(from: SimulatedBoard, to: string): SimulatedBoard | undefined;
}

export class SimulatedBoard {
  readonly name: string;
  readonly directories = new Map<string, Content>();
  slice: SimulatedSlice = { plan: undefined, isDeleted: false, pod: undefined };
  /** Undefined without power. */
  copies: BoardCopies | undefined;
  runningPod: number | undefined;
  isCutOff = false;
  /** The power fails right after one of the next writes to the disk. */
  isDoomed = false;
  diskWrites = 0;
  /** The power fails right after the write with this number. */
  powerFailsAtWrite: number | undefined;
  readonly records = new Map<string, VolumeRecord>();
  readonly positions = new Map<string, StoredPosition>();
  isRecordDamaged = false;
  /** `bare`: the disk is not mounted, but its mount point is the directory of the volumes. */
  disk: "mounted" | "missing" | "bare" = "mounted";
  #moments: readonly Moment[] = [];
  /** By place, the journals that wait for those of other volumes. */
  readonly #prepared = new Map<string, Content>();
  readonly #world: BoardWorld;
  readonly #links = new Set<CopyLink>();
  /** Apart from the random numbers of the story, which then does not depend on the number of marks. */
  readonly #marks: Random;
  #boot = 0;

  constructor(name: string, world: BoardWorld) {
    this.name = name;
    this.#world = world;
    this.#marks = seededRandom([...name].reduce((seed, letter) => 31 * seed + letter.charCodeAt(0), 0));
  }

  async start(reports: BoardCopiesOptions["reports"]): Promise<void> {
    const boot = this.#boot;
    const { clock, random } = this.#world;
    // Up to a day wrong, and differently at each boot.
    const offsetMs = (random.below(48) - 24) * 3_600_000;
    const ownClock: Clock = {
      now: () => fleetDate(epochMs(clock.now()) + offsetMs),
      monotonicMs: () => clock.monotonicMs(),
      after: (delayMs, action) => clock.after(delayMs, () => boot === this.#boot && action()),
    };
    this.copies = await BoardCopies.open({
      node: this.name,
      clock: ownClock,
      log: silentLogger,
      reports,
      onChange: () => {},
      files: this.#files(boot),
      positions: new DataPositions(this.#positionFiles(boot), this.#marks, () => {}),
      copier: this.#copier(boot, ownClock),
      dial: (keeper) => this.#step(boot, () => this.#dial(keeper)),
      warn: () => {},
      whilePaused: (_, pass) => pass(),
      isUsed: () => (this.runningPod ?? this.slice.pod) !== undefined,
    });
  }

  losePower(): void {
    this.#boot += 1;
    this.copies = undefined;
    this.runningPod = undefined;
    this.isDoomed = false;
    this.dropLinks();
  }

  dropLinks(): void {
    for (const link of this.#links) link.close();
    this.#links.clear();
  }

  replaceCard(): void {
    this.losePower();
    this.directories.clear();
    this.records.clear();
    this.positions.clear();
    this.#prepared.clear();
    this.#moments = [];
    this.slice = { plan: undefined, isDeleted: false, pod: undefined };
  }

  #dial(keeper: string): CopyLink {
    const other = this.#world.reach(this, keeper);
    if (other?.copies === undefined) throw new Error("no route to host");
    const [own, theirs] = linkPair();
    this.#links.add(own);
    other.#links.add(theirs);
    void other.copies.accept(this.name, theirs);
    return own;
  }

  /** The code of an earlier boot never goes on. */
  async #step<T>(boot: number, action: () => T): Promise<T> {
    return boot === this.#boot ? action() : new Promise(() => {});
  }

  async #write(boot: number, change: () => unknown): Promise<void> {
    await this.#step(boot, () => {
      change();
      this.diskWrites += 1;
      const isDue = this.diskWrites === this.powerFailsAtWrite;
      if (isDue || (this.isDoomed && this.#world.random.below(2) === 0)) this.losePower();
    });
    await this.#step(boot, () => {});
  }

  #rename(from: string, to: string): void {
    const content = this.directories.get(from);
    if (content === undefined || this.directories.has(to)) throw new Error(`cannot rename ${from} to ${to}`);
    this.directories.delete(from);
    this.directories.set(to, content);
  }

  #positionFiles(boot: number): PositionFiles {
    return {
      read: (path) => this.#step(boot, () => this.positions.get(path) ?? {}),
      write: (path, stored) => this.#write(boot, () => this.positions.set(path, stored)),
      remove: (path) => this.#write(boot, () => this.positions.delete(path)),
      inodeOf: (path) => this.#step(boot, () => (this.directories.has(path) ? path : undefined)),
    };
  }

  #files(boot: number): CopyFiles {
    return {
      readRecords: async () =>
        new Map(Array.from(this.records, ([name, record]) => [name, this.isRecordDamaged ? undefined : record])),
      writeRecord: async (name, record) => {
        if (record === this.records.get(name)) return;
        await this.#write(boot, () => (record ? this.records.set(name, record) : this.records.delete(name)));
      },
      readMoments: async () => this.#moments,
      writeMoments: (moments) => this.#write(boot, () => (this.#moments = moments)),
      requireDisk: async () => {
        if (this.disk === "missing") throw new Error("/volumes does not exist: mount the disk");
      },
      isThere: (path) => this.#step(boot, () => this.disk === "mounted" && this.directories.has(path)),
      rename: (from, to) => this.#write(boot, () => this.#rename(from, to)),
      giveUp: (path) => this.#write(boot, () => [this.directories.delete(path), this.positions.delete(path)]),
    };
  }

  #copier(boot: number, clock: Clock): VolumeCopier {
    const stateOf = ({ time, writes }: Content): CopyState => ({ time, files: writes.length, bytes: 0 });
    const result = (content: Content, hasChanged: boolean) => ({
      ...stateOf(content),
      hasChanged,
      sentBytes: 0,
      pausedMs: 0,
    });
    const next = async (link: CopyLink, signal: AbortSignal) => {
      const chunk = await untilAborted(link[Symbol.asyncIterator]().next(), signal);
      if (chunk.done) throw new CopyError("LinkLost", "the link was lost");
      return Buffer.from(chunk.value).toString();
    };
    const agreeOn = (time: number, agree: Agree, link: CopyLink, signal: AbortSignal) => {
      const lost = new AbortController();
      next(link, signal).catch((thrown: unknown) => lost.abort(thrown));
      return agree(time, lost.signal);
    };
    return {
      send: async (source, link, { signal, whilePaused, all }) => {
        if (all !== undefined) await delay(clock, this.#world.random.below(2_000), signal);
        const writes = await whilePaused(() => this.#step(boot, () => this.directories.get(source)?.writes));
        if (writes === undefined) throw new CopyError("SourceFailed", "no such directory");
        const content = { writes, time: epochMs(clock.now()) };
        await delay(clock, this.#world.random.below(4_000), signal);
        await link.write(Buffer.from(JSON.stringify(content)));
        return result(content, (await next(link, signal)) === "changed");
      },
      receive: async (place, link, signal, checks, agree) => {
        const content: Content = JSON.parse(await next(link, signal));
        const before = this.directories.get(place);
        const repaired =
          checks?.before === "content" || (checks?.before && before?.damage === "seen") ? before?.damage : undefined;
        const damage = repaired === undefined ? before?.damage : undefined;
        const hasChanged = `${before?.writes}` !== `${content.writes}` || repaired !== undefined;
        if (agree !== undefined) {
          if (hasChanged) await this.#write(boot, () => this.#prepared.set(place, { ...content, damage }));
          const time = hasChanged ? content.time : (before?.time ?? 0);
          await agreeOn(time, agree, link, signal);
        }
        if (hasChanged) await this.#write(boot, () => this.directories.set(place, { ...content, damage }));
        this.#prepared.delete(place);
        await link.write(Buffer.from(hasChanged ? "changed" : "unchanged"));
        const findings = { damage: damage === "seen" ? damage : undefined, repaired, sourceDamage: undefined };
        return { ...result(content, hasChanged), ...((checks?.before || checks?.isLast || !before) && { findings }) };
      },
      check: (place, { readMsMax }) =>
        this.#step(boot, () => {
          const content = this.directories.get(place);
          if (content?.damage && readMsMax !== undefined) this.directories.set(place, { ...content, damage: "seen" });
          return { damage: this.directories.get(place)?.damage === "seen" ? "seen" : undefined, lacksSums: false };
        }),
      open: (place, agreedTime) =>
        this.#step(boot, () => {
          const prepared = this.#prepared.get(place);
          const isDue = prepared?.time === agreedTime && this.directories.get(place)?.time !== agreedTime;
          if (prepared !== undefined && isDue) this.directories.set(place, prepared);
          this.#prepared.delete(place);
          const content = this.disk === "mounted" ? this.directories.get(place) : undefined;
          return content && stateOf(content);
        }),
      promote: async (place, to) => {
        if (this.directories.has(place) || !this.directories.has(to))
          await this.#write(boot, () => this.#rename(place, to));
        this.positions.delete(place);
        return undefined;
      },
    };
  }
}

export function linkPair(): readonly [CopyLink, CopyLink] {
  const queues: [Uint8Array[], Uint8Array[]] = [[], []];
  let isClosed = false;
  let news = Promise.withResolvers<void>();
  const tell = () => {
    news.resolve();
    news = Promise.withResolvers();
  };
  const end = (input: Uint8Array[], output: Uint8Array[]): CopyLink => ({
    async write(bytes) {
      if (isClosed) throw new Error("the link is closed");
      output.push(bytes);
      tell();
    },
    close() {
      isClosed = true;
      tell();
    },
    async *[Symbol.asyncIterator]() {
      while (input.length > 0 || !isClosed) {
        const chunk = input.shift();
        if (chunk === undefined) await news.promise;
        else yield chunk;
      }
    },
  });
  return [end(queues[0], queues[1]), end(queues[1], queues[0])];
}
