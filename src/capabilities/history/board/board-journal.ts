/** Keeps a board's journal on disk, and hands its notes to a voter until that confirms them. */
import type { BoardContext } from "#agent/board-context.ts";
import { doublingMs } from "#lib/backoff.ts";
import { kernelMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { FleetClock } from "#lib/fleet-clock.ts";
import type { Logger } from "#lib/logger.ts";
import { jsonAs } from "#lib/parse-json.ts";
import { type BoardNote, type Happening, receiptSchema } from "../contract/board-notes.ts";
import {
  addNote,
  type Journal,
  journalSchema,
  listPendingNotes,
  markHandedIn,
  planStart,
  type Start,
  type Stop,
  withBootDates,
} from "./plan.ts";

export interface JournalOptions {
  readonly clock: FleetClock;
  readonly log: Logger;
  readonly link: Pick<BoardContext["link"], "send" | "onMessage">;
  readonly isInStep: BoardContext["desired"]["isInStep"];
  /** `read` resolves with undefined if there is no file. */
  readonly file: { read(): Promise<string | undefined>; write(text: string): Promise<void> };
  readonly start: Start;
}

const retry = { delayMsMin: 15_000, delayMsMax: 3_600_000 };
/** After a start the notes wait this long for a certain date, which tells how long the board was off. */
const dateWaitMs = 60_000;

export class BoardJournal {
  readonly #options: JournalOptions;
  readonly #startedMs: number;
  #journal: Journal;
  #saving = Promise.resolve();
  #isSaveWaiting = false;
  #sent: { readonly id: string; readonly notes: readonly BoardNote[] } | undefined;
  #attempts = 0;
  #cancelTimer = () => {};
  #isClosed = false;
  readonly #unfollowClock: () => void;

  /** Never rejects: a journal that cannot be read is begun anew. */
  static async open(options: JournalOptions): Promise<BoardJournal> {
    const text = await options.file.read().catch(() => "");
    const earlier = jsonAs(journalSchema, text);
    if (text !== undefined && earlier === undefined)
      options.log.warn("the board's journal cannot be read: the history will not tell of this start");
    return new BoardJournal(options, planStart(earlier, options.start));
  }

  private constructor(options: JournalOptions, journal: Journal) {
    const { clock, link, isInStep } = options;
    this.#options = options;
    this.#startedMs = clock.monotonicMs();
    this.#journal = this.#withDates(journal);
    this.#save();
    this.#unfollowClock = clock.onChange(() => this.#takeDate());
    link.onMessage((kind, payload) => kind === "history" && this.#takeReceipt(payload));
    isInStep.follow(() => this.#handInAnew());
  }

  /** A repetition is saved only the 2nd, 4th, 8th … time, to spare the card. */
  note(happening: Happening): void {
    if (this.#journal.stop !== undefined) return;
    this.#journal = addNote(this.#journal, happening, this.#uptimeMs);
    const { count = 1 } = this.#journal.notes.find((note) => note.happening === happening) ?? {};
    if ((count & (count - 1)) === 0) this.#save();
    if (this.#sent === undefined) this.#handInAnew();
  }

  /** The first cause counts. A later call only moves the time. */
  noteStop(stop: Stop): Promise<void> {
    this.#journal = { ...this.#journal, stop: this.#journal.stop ?? stop, uptimeMs: this.#uptimeMs };
    this.#save();
    return this.#saving;
  }

  close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelTimer();
    this.#unfollowClock();
    return this.noteStop("restarted");
  }

  get #uptimeMs(): number {
    return Math.round(this.#options.start.uptimeMs + this.#options.clock.monotonicMs() - this.#startedMs);
  }

  #withDates(journal: Journal): Journal {
    const { clock } = this.#options;
    const { certainMs } = clock;
    if (certainMs === undefined) return journal;
    const uptimeMs = this.#uptimeMs;
    const dates = { fleetMs: certainMs - uptimeMs, kernelMs: kernelMs(clock.kernelNow()) - uptimeMs };
    return withBootDates(journal, dates, uptimeMs);
  }

  #takeDate(): void {
    const dated = this.#withDates(this.#journal);
    if (dated === this.#journal) return;
    this.#journal = dated;
    this.#save();
    if (this.#sent === undefined) this.#handInAnew();
  }

  /** Changes that come while a write waits or runs share the next write. */
  #save(): void {
    if (this.#isSaveWaiting) return;
    const { file, log } = this.#options;
    this.#isSaveWaiting = true;
    this.#saving = this.#saving
      .then(() => {
        this.#isSaveWaiting = false;
        return file.write(JSON.stringify(this.#journal));
      })
      .catch((error: unknown) => log.warn("cannot write the board's journal", { reason: messageOf(error) }));
  }

  #handInAnew(): void {
    this.#attempts = 0;
    this.#handIn();
  }

  #handIn(): void {
    const { clock, link, isInStep } = this.#options;
    this.#cancelTimer();
    this.#sent = undefined;
    const notes = listPendingNotes(this.#journal, this.#uptimeMs);
    if (this.#isClosed || !isInStep.value || notes.length === 0) return;
    const waitMs = this.#journal.bootDates === undefined ? this.#startedMs + dateWaitMs - clock.monotonicMs() : 0;
    this.#cancelTimer = clock.after(waitMs > 0 ? waitMs : doublingMs(retry, this.#attempts), () => this.#handIn());
    if (waitMs > 0) return;
    this.#attempts += 1;
    this.#sent = { id: String(this.#uptimeMs), notes };
    // A message that is lost gets no receipt, and is sent again.
    link.send("history", new TextEncoder().encode(JSON.stringify(this.#sent))).catch(() => {});
  }

  #takeReceipt(payload: Uint8Array): void {
    const sent = this.#sent;
    if (sent === undefined || this.#isClosed) return;
    if (jsonAs(receiptSchema, payload)?.id !== sent.id) return;
    this.#journal = { ...markHandedIn(this.#journal, sent.notes), uptimeMs: this.#uptimeMs };
    this.#save();
    this.#handInAnew();
  }
}
