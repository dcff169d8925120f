/** The `VolumeCopier` that sends changed blocks through a journal (`docs/design/volume-copies.md`). */
// biome-ignore lint/style/noRestrictedImports: removes only scratch files
import { mkdir, readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Clock } from "#lib/clock.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { hasErrorCode } from "#lib/errors.ts";
import { KeyedMutex } from "#lib/keyed-mutex.ts";
import { bufferCollector } from "#platform/host/heap-tuning.ts";
import { Channel } from "../../board/transfer/channel.ts";
import { CopyError } from "../../board/transfer/copy-error.ts";
import type {
  Agree,
  CheckScope,
  CopyHealth,
  CopyLink,
  CopyResult,
  CopyState,
  PassChecks,
  SendOptions,
  VolumeCopier,
} from "../../board/transfer/ports.ts";
import {
  type Checker,
  checkCopyHealth,
  findSuspectPathsSlowly,
  listEntriesInRange,
  verifyContentWithin,
} from "./check/check-copy.ts";
import { verifyContent } from "./check/read-through.ts";
import { SealedListing } from "./check/sealed-listing.ts";
import { FileCalls } from "./file-calls.ts";
import { sendVolume } from "./source/send-volume.ts";
import { type MakeSpace, Place } from "./target/place.ts";
import { checkAndReceive } from "./target/receive-checked.ts";

const provenSurveysMax = 256;

/** Copies volumes by sending changed blocks. Use one instance per board: it serializes changes to each copy. */
export class BlockCopier implements VolumeCopier {
  readonly #clock: Clock;
  readonly #scratchDirectory: string;
  readonly #makeSpace: MakeSpace | undefined;
  #scratchClearing: Promise<void> | undefined;
  readonly #provenSurveys = new Map<string, string>();
  readonly #collect = bufferCollector();
  readonly #places = new KeyedMutex();
  readonly #receiving = new Set<string>();

  /** `scratchDirectory` holds this copier's temporary files, on a disk. Only large volumes and changes need it. */
  constructor(clock: Clock, scratchDirectory: string, makeSpace?: MakeSpace) {
    this.#makeSpace = makeSpace;
    this.#clock = clock;
    this.#scratchDirectory = scratchDirectory;
  }

  async send(source: string, link: CopyLink, options: SendOptions): Promise<CopyResult> {
    const channel = new Channel(link, this.#clock, options.signal, this.#collect);
    if (this.#provenSurveys.size > provenSurveysMax) this.#provenSurveys.clear();
    try {
      const result = await sendVolume(source, channel, options, {
        clock: this.#clock,
        scratchDirectory: () => this.#prepareScratch(),
        provenSurveys: this.#provenSurveys,
      });
      await channel.close();
      return result;
    } catch (thrown) {
      return closeAndThrow(channel, toSourceError(thrown), options.signal);
    }
  }

  async receive(
    directory: string,
    link: CopyLink,
    signal: AbortSignal,
    checks: PassChecks = {},
    agree?: Agree,
  ): Promise<CopyResult> {
    const channel = new Channel(link, this.#clock, signal, this.#collect);
    try {
      const result = await this.#withJournalApplied(directory, async (place, calls) => {
        this.#receiving.add(directory);
        try {
          return await checkAndReceive(place, channel, checks, this.#createChecker(calls, channel.signal), agree);
        } finally {
          this.#receiving.delete(directory);
        }
      });
      await channel.close({ type: "done" });
      return result;
    } catch (thrown) {
      return closeAndThrow(channel, toTargetError(thrown), signal);
    }
  }

  async check(directory: string, { readMsMax, share }: CheckScope, signal: AbortSignal): Promise<CopyHealth> {
    using calls = new FileCalls();
    const checker = this.#createChecker(calls, signal);
    const withListing = <T>(action: (listing: SealedListing) => Promise<T>) =>
      this.#withJournalApplied(directory, async (place) => {
        const record = await place.read();
        if (record === undefined) throw new CopyError("NoCopy", `${place.files} is gone`);
        return action(new SealedListing(place, record));
      });
    const due = share === undefined ? [] : await withListing((listing) => listEntriesInRange(listing, share));
    const suspects = await findSuspectPathsSlowly(new Place(directory), due, this.#clock, checker);
    return await withListing(async (listing) => {
      if (suspects.size > 0)
        await verifyContent(listing, { isWanted: ({ entry }) => suspects.has(entry.path) }, checker);
      if (readMsMax !== undefined) await verifyContentWithin(listing, readMsMax, this.#clock, checker);
      return checkCopyHealth(listing, checker);
    });
  }

  async open(directory: string, agreedTime?: number): Promise<CopyState | undefined> {
    // Skips the lock during a transfer, which may take hours and has already handled any earlier journal.
    const reading = this.#receiving.has(directory)
      ? new Place(directory).read()
      : this.#withJournalApplied(directory, (place) => place.read(), agreedTime);
    return toCopyState(await reading.catch((thrown: unknown) => Promise.reject(toTargetError(thrown))));
  }

  async promote(directory: string, volume: string): Promise<CopyState | undefined> {
    const moving = this.#withJournalApplied(directory, (place) => place.moveTo(volume));
    return toCopyState(await moving.catch((thrown: unknown) => Promise.reject(toTargetError(thrown))));
  }

  #createChecker(calls: FileCalls, signal: AbortSignal): Checker {
    return { calls, signal, pace: this.#collect, scratchDirectory: () => this.#prepareScratch() };
  }

  #withJournalApplied<T>(
    directory: string,
    action: (place: Place, calls: FileCalls) => Promise<T>,
    agreedTime?: number,
  ): Promise<T> {
    return this.#places.run(directory, async () => {
      using calls = new FileCalls();
      const place = new Place(directory, this.#makeSpace);
      if (agreedTime !== undefined) await place.commitPrepared(agreedTime);
      await place.recoverJournal(calls);
      return await action(place, calls);
    });
  }

  /** Creates the scratch directory and removes leftovers. Ignores errors: a small copy works on a read-only disk. */
  async #prepareScratch(): Promise<string> {
    const directory = this.#scratchDirectory;
    await mkdir(directory, { recursive: true, mode: 0o700 }).catch(() => {});
    this.#scratchClearing ??= (async () => {
      for (const name of await readdir(directory)) if (/^(sort|scratch-)/.test(name)) await rm(join(directory, name));
    })().catch(() => {});
    await this.#scratchClearing;
    return directory;
  }
}

async function closeAndThrow(channel: Channel, failure: CopyError, signal: AbortSignal): Promise<never> {
  await channel.closeWith(signal.aborted ? new CopyError("LinkLost", "the other board has stopped the copy") : failure);
  signal.throwIfAborted();
  throw failure;
}

function toSourceError(cause: unknown): CopyError {
  if (cause instanceof CopyError) return cause;
  return new CopyError("SourceFailed", `cannot copy the volume: ${withDiskRemedy(cause)}`, { cause });
}

function toTargetError(cause: unknown): CopyError {
  if (cause instanceof CopyError) return cause;
  const reason = hasErrorCode(cause, "ENOSPC") || hasErrorCode(cause, "EDQUOT") ? "TargetFull" : "TargetFailed";
  return new CopyError(reason, `cannot store the copy: ${withDiskRemedy(cause)}`, { cause });
}

function toCopyState(record: CopyState | undefined): CopyState | undefined {
  return record && { time: record.time, files: record.files, bytes: record.bytes };
}
