/**
 * Which of a keeper's copies show one moment. A pass of a group is decided by one write of this record, when the journals
 * of all its volumes are ready. After a power cut, the journals that the record names are applied, and the others dropped.
 */
import { Semaphore } from "../../../../lib/semaphore.ts";
import type { Offer } from "./greeting.ts";
import type { CopyFiles, Moment } from "./ports.ts";

type Group = NonNullable<Offer["group"]>;

interface Meeting {
  /** Of the volumes whose journals are ready. */
  readonly times: Map<string, number>;
  readonly decision: PromiseWithResolvers<void>;
}

export class Moments {
  readonly #files: Pick<CopyFiles, "writeMoments">;
  readonly #writes = new Semaphore(1);
  /** By the ids of the passes. */
  readonly #meetings = new Map<string, Meeting>();
  /** Volumes whose copies have another time than the record, as after a pass of their own. */
  readonly #differing = new Set<string>();
  #moments: readonly Moment[];

  constructor(files: Pick<CopyFiles, "writeMoments">, moments: readonly Moment[]) {
    this.#files = files;
    this.#moments = moments;
  }

  /** The time of the volume's copy at the last pass of its group. */
  timeOf(volume: string): number | undefined {
    return this.#momentOf(volume)?.[volume];
  }

  /** `time`: that of the copy on the disk; undefined without one. */
  note(volume: string, time: number | undefined): void {
    const recorded = this.timeOf(volume);
    if (recorded === undefined || recorded === time) this.#differing.delete(volume);
    else this.#differing.add(volume);
  }

  /** The other volumes whose copies show the same moment. */
  sharedWith(volume: string): readonly string[] {
    const names = Object.keys(this.#momentOf(volume) ?? {}).filter((name) => !this.#differing.has(name));
    return names.includes(volume) ? names.filter((name) => name !== volume).sort() : [];
  }

  /** Resolves when all volumes of the pass are ready, and the record says so. Once all are, `signal` no longer counts. */
  async agree({ id, size }: Group, volume: string, time: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const meeting = this.#meetings.get(id) ?? { times: new Map<string, number>(), decision: Promise.withResolvers() };
    const { times, decision } = meeting;
    const giveUp = () => {
      if (this.#meetings.get(id) !== meeting) return;
      this.#meetings.delete(id);
      decision.reject(signal.reason);
    };
    times.set(volume, time);
    if (times.size < size) this.#meetings.set(id, meeting);
    else {
      this.#meetings.delete(id);
      decision.resolve(this.#writes.run(() => this.#record(times)));
    }
    signal.addEventListener("abort", giveUp);
    await decision.promise.finally(() => signal.removeEventListener("abort", giveUp));
  }

  /** The board no longer has a copy of the volume. */
  forget(volume: string): Promise<void> {
    return this.#writes.run(async () => {
      if (this.timeOf(volume) !== undefined) await this.#write(without(this.#moments, [volume]));
      this.#differing.delete(volume);
    });
  }

  #momentOf(volume: string): Moment | undefined {
    return this.#moments.find((moment) => Object.hasOwn(moment, volume));
  }

  /** Writes nothing if no volume has changed. */
  async #record(times: ReadonlyMap<string, number>): Promise<void> {
    const isKnown = this.#moments.some((moment) => [...times].every(([volume, time]) => moment[volume] === time));
    if (!isKnown) await this.#write([...without(this.#moments, [...times.keys()]), Object.fromEntries(times)]);
    for (const volume of times.keys()) this.#differing.delete(volume);
  }

  async #write(moments: readonly Moment[]): Promise<void> {
    await this.#files.writeMoments(moments);
    this.#moments = moments;
  }
}

function without(moments: readonly Moment[], volumes: readonly string[]): readonly Moment[] {
  return moments
    .map((moment) => Object.entries(moment).filter(([volume]) => !volumes.includes(volume)))
    .filter((entries) => entries.length > 1)
    .map((entries) => Object.fromEntries(entries));
}
