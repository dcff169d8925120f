/** A voter's access to the history: it gathers drafts, and writes them in groups. */
import type { PluginStore } from "#apiserver/storage/plugin-store.ts";
import { chooseSurplus } from "#lib/choose-surplus.ts";
import { type Clock, delay } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import type { Logger } from "#lib/logger.ts";
import type { History, HistoryDraft, HistoryEnd } from "../../contract/draft.ts";
import { EntryRates } from "./entry-rates.ts";
import { EntryShares } from "./entry-shares.ts";
import { listShares } from "./entry-source.ts";
import { HistoryClock } from "./history-clock.ts";
import type { Moment } from "./plan.ts";
import { type Change, prepareWrite } from "./prepare-write.ts";
import { clockKey } from "./stored-entry.ts";
import { findNamespaceUid } from "./stored-history.ts";

/** A power cut loses the drafts of at most this time. */
const groupMs = 3_000;
const groupSizeMax = 200;

export class FleetHistory implements History {
  readonly store: PluginStore;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #signal: AbortSignal;
  readonly #historyClock: HistoryClock;
  readonly #rates = new EntryRates();
  readonly #shares: EntryShares;
  #waiting: readonly Change[] = [];
  #isWriting = false;
  #hasDropped = false;

  /** Writes until the signal aborts. */
  constructor(
    store: PluginStore,
    { clock, log }: { readonly clock: Clock; readonly log: Logger },
    signal: AbortSignal,
  ) {
    this.store = store;
    this.#clock = clock;
    this.#log = log;
    this.#signal = signal;
    this.#historyClock = new HistoryClock(clock);
    this.#shares = new EntryShares(store);
  }

  record(draft: HistoryDraft): void {
    this.#addWithinRate(draft, undefined);
  }

  end(entry: HistoryEnd): void {
    this.#add(entry, undefined);
  }

  /** For a leader whose successor goes on from what is stored: drafts that outlast the current term are dropped. */
  forThisTerm(): History {
    const { term } = this.store.leadership;
    return { record: (draft) => this.#addWithinRate(draft, term), end: (entry) => this.#add(entry, term) };
  }

  /** Resolves with true once all drafts so far are stored; with false if some were dropped, or the voter stops. */
  async whenWritten(): Promise<boolean> {
    const awaited = new Set(this.#waiting);
    let hasDropped = this.#hasDropped;
    while (this.#waiting.some((each) => awaited.has(each)) && !this.#signal.aborted) {
      await delay(this.#clock, groupMs / 3, this.#signal).catch(() => {});
      hasDropped ||= this.#hasDropped;
    }
    return !hasDropped && !this.#signal.aborted;
  }

  async now(): Promise<Moment> {
    const reading = await this.store.reader.get(clockKey);
    return { ms: this.#historyClock.nowMs(reading?.value), dateMs: epochMs(this.#clock.now()) };
  }

  #addWithinRate(draft: HistoryDraft, term: number | undefined): void {
    const admitted = this.#rates.admit(draft, this.#clock.monotonicMs());
    if (admitted === draft) this.#add(draft, term);
    else if (admitted !== undefined) {
      // The new count replaces the one that waits, so that a flood does not fill the queue.
      this.#waiting = this.#waiting.filter((each) => each.draft.id !== admitted.id);
      this.#add(admitted, undefined);
    }
  }

  #add(draft: Change["draft"], term: number | undefined): void {
    const { namespace } = draft;
    // An entry without the uid is shown only to readers of the whole fleet.
    const lookup = namespace ? findNamespaceUid(this.store, namespace).catch(() => undefined) : undefined;
    const change = { draft, term, givenMs: this.#clock.monotonicMs(), namespaceUid: Promise.resolve(lookup) };
    const all = [...this.#waiting, change];
    const surplus = all.length - lifetimes.history.waitingMax;
    const [dropped] = chooseSurplus(all, surplus, ({ draft }) =>
      "title" in draft ? listShares(draft) : [draft.namespace ?? ""],
    );
    this.#waiting = dropped === undefined ? all : all.filter((each) => each !== dropped);
    if (dropped !== undefined && !this.#hasDropped)
      this.#log.warn("too many entries wait for the history: dropping some");
    this.#hasDropped ||= dropped !== undefined;
    if (!this.#isWriting) void this.#writeWaiting();
  }

  async #writeWaiting(): Promise<void> {
    this.#isWriting = true;
    let hasFailed = false;
    while (this.#waiting.length > 0 && !this.#signal.aborted) {
      try {
        await delay(this.#clock, groupMs, this.#signal);
        const groupCount = Math.ceil(this.#waiting.length / groupSizeMax);
        for (let group = 0; group < groupCount; group += 1) await this.#writeGroup();
      } catch (error) {
        if (!hasFailed && !this.#signal.aborted)
          this.#log.warn("cannot write the history, retrying", { reason: messageOf(error) });
        hasFailed = true;
      }
    }
    this.#isWriting = false;
    this.#hasDropped = false;
  }

  /** After a conflict or an unknown outcome the changes keep waiting: applying one twice changes nothing. */
  async #writeGroup(): Promise<void> {
    await this.store.readBarrier(this.#signal);
    const { role, term } = this.store.leadership;
    this.#waiting = this.#waiting.filter(
      (each) => each.term === undefined || (role === "leader" && each.term === term),
    );
    const group = new Set(this.#waiting.slice(0, groupSizeMax));
    const txn = await prepareWrite(this.store, this.#shares, [...group], await this.now(), this.#clock.monotonicMs());
    if (txn !== undefined && (await this.store.transact(txn, this.#signal)).kind !== "committed") return;
    this.#waiting = this.#waiting.filter((each) => !group.has(each));
  }
}
