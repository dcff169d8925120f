/**
 * Copies volumes beside themselves before an update: first while the old pod runs, so that the last pass after its end is
 * short. A copy is disposable until it goes to the trash.
 */
import { basename, dirname, join } from "node:path";
import { siblingPath } from "#agent/volumes/make-path.ts";
import { listDirectory, pathExists } from "#agent/volumes/path-exists.ts";
import { messageOf } from "#lib/errors.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { Lazy } from "#lib/lazy.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { ClaimName } from "../../contract/claim-groups.ts";
import { incomingPrefix, keptPrefix } from "../../contract/directory-names.ts";
import type { KeepTogether } from "../../contract/keep-order.ts";
import type { WhilePaused } from "../../contract/volume-access.ts";
import type { KeptDataOptions, LocalCopier, OwnVolume } from "./ports.ts";

const retryMs = 120_000;
/** An update may wait for days, for its hours or an approval. */
const renewMs = 3_600_000;
/** With the writers ended, the last pass pauses nobody, and may take its time. */
const lastPassMsMax = 3_600_000;
/** For each volume, the trash has the data from before this many updates. */
const keptCountMax = lifetimes.trash.updatesMax;

export interface OrderedVolume extends OwnVolume {
  readonly update: string;
  readonly together?: KeepTogether | undefined;
}

interface EarlyCopy {
  readonly withdrawal: AbortController;
  /** When the next pass begins, by the monotonic clock. Infinite while one runs. */
  dueMs: number;
  /** The outcome of the last pass that has ended. */
  result?: { readonly problem?: string };
}

export class UpdateCopies {
  /** One lock for each update. */
  readonly turns = new KeyedMutex();
  readonly #options: KeptDataOptions;
  readonly #copier: Lazy<LocalCopier>;
  /** By the copy's path. */
  readonly #early = new Map<string, EarlyCopy>();
  readonly #removing = new Set<string>();

  constructor(options: KeptDataOptions) {
    this.#options = options;
    this.#copier = new Lazy(options.openCopier);
  }

  /** Starts and stops the early copies, which run in the background. */
  follow(orders: readonly OrderedVolume[]): void {
    const wanted = new Map(orders.map((order) => [placeOf(order), order]));
    for (const [place, { withdrawal }] of this.#early) {
      if (wanted.has(place)) continue;
      withdrawal.abort(new Error("the copy is no longer needed"));
      this.#early.delete(place);
    }
    for (const [place, order] of wanted) {
      const copy = this.#early.get(place) ?? { withdrawal: new AbortController(), dueMs: Number.NEGATIVE_INFINITY };
      this.#early.set(place, copy);
      if (copy.dueMs <= this.#options.clock.monotonicMs()) this.#renew(order, copy).catch(this.#options.onError);
    }
  }

  /** Lets the next `follow` bring these copies up to date again. */
  renewSoon(orders: readonly OrderedVolume[]): void {
    for (const place of orders.map(placeOf)) {
      this.#early.get(place)?.withdrawal.abort(new Error("the copy begins again"));
      this.#early.delete(place);
    }
  }

  /** Undefined until the first pass has ended. */
  resultOf(order: OrderedVolume): EarlyCopy["result"] {
    return this.#early.get(placeOf(order))?.result;
  }

  /** Removes the copies on this disk that `follow` was not asked for, in the background. */
  async removeUnwanted(disk: string): Promise<void> {
    const { directories, onError } = this.#options;
    if (disk !== directories.volumesDirectory) await directories.calls.requireAnswer(disk);
    for (const name of await listDirectory(disk)) {
      const place = join(disk, name);
      if (!name.startsWith(keptPrefix) || this.#early.has(place) || this.#removing.has(place)) continue;
      const [update = ""] = name.slice(keptPrefix.length).split("-");
      this.#removing.add(place);
      this.turns
        .run(update, async () => this.#early.has(place) || (await directories.removeIncoming(place)))
        .finally(() => this.#removing.delete(place))
        .catch(onError);
    }
  }

  /**
   * Puts the volumes' data, as of one moment, into the trash, and returns the entries' IDs by volume. Call it in the
   * update's turn. `recorded` are the IDs of the entries that earlier attempts have completed. The writers stay
   * paused until `beforeResume` resolves.
   */
  async finish(
    orders: readonly OrderedVolume[],
    recorded: readonly string[],
    signal: AbortSignal,
    beforeResume?: () => Promise<void>,
  ): Promise<ReadonlyMap<string, string>> {
    const copier = await this.#copier.get();
    const ended = new AbortController();
    const whilePaused: WhilePaused = (lastPass) => lastPass();
    const options = { whilePaused, pauseMsMax: lastPassMsMax, signal: AbortSignal.any([signal, ended.signal]) };
    const runLastPasses = async () => {
      for (const order of orders) await copier.copy(order.directory, placeOf(order), options);
      await beforeResume?.();
    };
    // Pods of other workloads may share the volumes.
    await this.#options.runWhilePaused(orders.map(claimOf), runLastPasses).finally(() => ended.abort());
    const entries = new Map<string, string>();
    for (const order of orders)
      entries.set(order.volume.metadata.name, await this.#moveToTrash(order, copier, recorded));
    return entries;
  }

  async #moveToTrash(order: OrderedVolume, copier: LocalCopier, recorded: readonly string[]): Promise<string> {
    const { directories } = this.#options;
    const { directory, update } = order;
    this.#early.get(placeOf(order))?.withdrawal.abort(new Error("the data is kept"));
    const files = siblingPath(directory, `${incomingPrefix}kept-`);
    await directories.removeIncoming(files);
    await copier.promote(placeOf(order), files);
    const id = await directories.keepInTrash(files, directory, update, order.together?.claims);
    // What the new version writes is newer than the kept data.
    await directories.countStep(directory);
    const earlier = directories.trash.entries.filter(
      (entry) => entry.id !== id && entry.note.name === basename(directory) && entry.note.update !== undefined,
    );
    // An unrecorded entry of the same update is left from a pass that a power cut has ended.
    const staying = earlier
      .filter((entry) => entry.note.update !== update || recorded.includes(entry.id))
      .slice(0, keptCountMax - 1);
    for (const entry of earlier.filter((each) => !staying.includes(each)))
      directories.trash.remove(entry.id, "expired").catch(this.#options.onError);
    return id;
  }

  async #renew(order: OrderedVolume, copy: EarlyCopy): Promise<void> {
    const { clock, directories } = this.#options;
    const { signal } = copy.withdrawal;
    copy.dueMs = Number.POSITIVE_INFINITY;
    try {
      await this.turns.run(order.update, () => this.#copyEarly(order, signal));
      copy.result = {};
    } catch (thrown) {
      copy.result = { problem: toOneLine(messageOf(thrown), 300) };
    }
    copy.dueMs = clock.monotonicMs() + (copy.result.problem === undefined ? renewMs : retryMs);
    directories.changes.send({ type: "changed" });
  }

  async #copyEarly(order: OrderedVolume, signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const { directories, runWhilePaused } = this.#options;
    const { calls } = directories;
    const { directory } = order;
    const place = placeOf(order);
    await directories.disks.requireMounted(dirname(directory));
    const copiedBytes = (await pathExists(place)) ? await calls.bytesIn(place) : 0;
    await this.#requireSpace(place, (await calls.bytesIn(directory)) - copiedBytes);
    const whilePaused: WhilePaused = (lastPass) => runWhilePaused([claimOf(order)], lastPass);
    await (await this.#copier.get()).copy(directory, place, { whilePaused, signal });
    await this.#requireSpace(place, 0);
  }

  /** Without that space, the trash would remove the kept data as soon as its trial ends. */
  async #requireSpace(place: string, bytes: number): Promise<void> {
    const { calls, freeSpace } = this.#options.directories;
    if (freeSpace.willStay(await calls.space(dirname(place)), bytes)) return;
    await this.#options.directories.removeIncoming(place);
    // Without figures, which would change the Node with each attempt.
    throw new Error("its disk has no room for a second copy of the volume");
  }
}

function placeOf({ directory, update }: OrderedVolume): string {
  return siblingPath(directory, `${keptPrefix}${update}-`);
}

function claimOf({ volume }: OwnVolume): ClaimName {
  const { namespace = "", name = "" } = volume.spec.claimRef ?? {};
  return { namespace, name };
}
