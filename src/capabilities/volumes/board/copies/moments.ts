/**
 * Records which copies on this board were taken at the same moment. One write of this record commits a whole group's
 * update, once all its journals are ready. After a power cut, only the recorded journals are applied.
 */
import pLimit from "p-limit";
import type { Offer } from "./greeting.ts";
import type { CopyFiles, Moment } from "./ports.ts";

type Group = NonNullable<Offer["group"]>;

interface PendingPass {
  /** The copy times of the volumes whose journals are ready. */
  readonly times: Map<string, number>;
  readonly decision: PromiseWithResolvers<void>;
}

export class Moments {
  readonly #files: Pick<CopyFiles, "writeMoments">;
  readonly #writes = pLimit(1);
  /** The group passes that still wait for some of their volumes, by pass ID. */
  readonly #pendingPasses = new Map<string, PendingPass>();
  /** The volumes whose copy's time differs from the recorded one, as after an update without their group. */
  readonly #differing = new Set<string>();
  #moments: readonly Moment[];

  constructor(files: Pick<CopyFiles, "writeMoments">, moments: readonly Moment[]) {
    this.#files = files;
    this.#moments = moments;
  }

  /** The time of the volume's copy at the last pass of its group. */
  timeOf(volume: string): number | undefined {
    return this.#findMoment(volume)?.[volume];
  }

  /** Compares the time of the copy on the disk with the record. `time` is undefined if there is no copy. */
  checkCopyTime(volume: string, time: number | undefined): void {
    const recorded = this.timeOf(volume);
    if (recorded === undefined || recorded === time) this.#differing.delete(volume);
    else this.#differing.add(volume);
  }

  /** Lists the other volumes whose copies were taken at the same moment as this one's. */
  volumesOfSameMoment(volume: string): readonly string[] {
    const names = Object.keys(this.#findMoment(volume) ?? {}).filter((name) => !this.#differing.has(name));
    return names.includes(volume) ? names.filter((name) => name !== volume).sort() : [];
  }

  /** Waits until all volumes of the group are ready, then records their times. From then on `signal` is ignored. */
  async commitGroupTime({ id, size }: Group, volume: string, time: number, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const pending = this.#pendingPasses.get(id) ?? {
      times: new Map<string, number>(),
      decision: Promise.withResolvers(),
    };
    const { times, decision } = pending;
    const giveUp = () => {
      if (this.#pendingPasses.get(id) !== pending) return;
      this.#pendingPasses.delete(id);
      decision.reject(signal.reason);
    };
    times.set(volume, time);
    if (times.size < size) this.#pendingPasses.set(id, pending);
    else {
      this.#pendingPasses.delete(id);
      decision.resolve(this.#writes(() => this.#recordCopyTimes(times)));
    }
    signal.addEventListener("abort", giveUp);
    await decision.promise.finally(() => signal.removeEventListener("abort", giveUp));
  }

  /** Removes the volume from the record. Call this when the board no longer has its copy. */
  forget(volume: string): Promise<void> {
    return this.#writes(async () => {
      if (this.timeOf(volume) !== undefined) await this.#saveMoments(withoutVolumes(this.#moments, [volume]));
      this.#differing.delete(volume);
    });
  }

  #findMoment(volume: string): Moment | undefined {
    return this.#moments.find((moment) => Object.hasOwn(moment, volume));
  }

  /** Stores the copy times of one group pass, unless the record already has them. */
  async #recordCopyTimes(times: ReadonlyMap<string, number>): Promise<void> {
    const isKnown = this.#moments.some((moment) => [...times].every(([volume, time]) => moment[volume] === time));
    if (!isKnown)
      await this.#saveMoments([...withoutVolumes(this.#moments, [...times.keys()]), Object.fromEntries(times)]);
    for (const volume of times.keys()) this.#differing.delete(volume);
  }

  async #saveMoments(moments: readonly Moment[]): Promise<void> {
    await this.#files.writeMoments(moments);
    this.#moments = moments;
  }
}

function withoutVolumes(moments: readonly Moment[], volumes: readonly string[]): readonly Moment[] {
  return moments
    .map((moment) => Object.entries(moment).filter(([volume]) => !volumes.includes(volume)))
    .filter((entries) => entries.length > 1)
    .map((entries) => Object.fromEntries(entries));
}
