/**
 * The board's side of the link to its home voter. Every connection starts a session: the board sends the digest of its
 * slice, receives numbered changes, and repeats each report until it is acknowledged.
 */
import pLimit from "p-limit";
import { backoffMs } from "#lib/backoff.ts";
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import { abilitiesForSlice } from "#previous-release/contract/announced-abilities.ts";
import {
  type AgentLink,
  ackSchema,
  type DownKind,
  type FleetHeld,
  type Hello,
  type Report,
  type ReportItem,
  type SliceMessage,
  sliceMessageSchema,
} from "#protocol/board-link.ts";
import type { PartQuestion } from "#protocol/slice-parts.ts";
import { PartCollector } from "./part-collector.ts";
import { isPassingItem, passingMsMax } from "./passing-item.ts";
import { ReportQueue } from "./report-queue.ts";
import type { SliceHolder } from "./slice-holder.ts";

/**
 * After this time without an answer the session starts again: a voter may have died without closing the connection.
 */
const answerMsMax = 15_000;
/** The timeout between two parts of a message: enough for 256 KiB at 35 kbit/s. */
const partMsMax = 60_000;
const helloAgain = { delayMsMin: 1_000, delayMsMax: 60_000 };

export interface SessionOptions {
  readonly link: AgentLink;
  readonly slice: Pick<SliceHolder, "digest" | "nodeArcs" | "applyMessage">;
  readonly version: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  /** Called after the slice has changed in memory and on disk. */
  readonly onSlice: () => void;
  /** Called once in each session, when the board has the same slice as the voter. */
  readonly onInStep?: () => void;
  /** Called with the time in milliseconds since 1970, from a voter that has a reliable clock. */
  readonly onTime?: (timeMs: number) => void;
  /** Returns the digest and revisions of the Services and endpoints that the board has. */
  readonly fleetHeld: () => FleetHeld;
}

export class AgentSession {
  readonly #options: SessionOptions;
  readonly #reports = new ReportQueue();
  #connected = false;
  #session = "";
  /** The number of the next slice message; undefined until the voter has answered. */
  #sliceNext: number | undefined;
  /** The number of the report in transit, or of the last one. Like slices, the reports of a session start at 0. */
  #reportSequence = -1;
  #failures = 0;
  readonly #parts = new PartCollector();
  #cancelPartTimer = () => {};
  #cancelTimer = () => {};
  /** Cancels the next `hello`. It has its own timer, because reports continue while a new session is pending. */
  #cancelHello = () => {};
  /** Defined while the queue has only passing items, which wait for the next report. */
  #cancelWait: (() => void) | undefined;
  readonly #inTurn = pLimit(1);
  #ended = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    options.link.onConnection((connected) => this.#onConnection(connected));
    options.link.onMessage((kind, payload) => this.#onMessage(kind, payload));
  }

  /**
   * Sends `item` as soon as the link allows, instead of older items about the same object. A passing item first waits
   * for up to `passingMsMax`, in case another report can take it along or make it needless.
   */
  report(item: ReportItem): void {
    const isFirst = !this.#reports.hasWaiting;
    this.#reports.add(item);
    if (this.#ended || !isPassingItem(item)) this.#endWait();
    else if (isFirst) this.#cancelWait = this.#options.clock.after(passingMsMax, () => this.#endWait());
  }

  #endWait(): void {
    this.#cancelWait?.();
    this.#cancelWait = undefined;
    this.#sendReport();
  }

  get unsentCount(): number {
    return this.#reports.size;
  }

  end(): void {
    this.#endWait();
    this.#ended = true;
    this.#cancelHello();
    this.#cancelTimer();
    this.#forgetParts();
  }

  #onConnection(connected: boolean): void {
    this.#connected = connected;
    this.#cancelHello();
    this.#cancelTimer();
    this.#forgetParts();
    if (!connected) return;
    this.#failures = 0;
    this.#startSession();
  }

  #startSession(): void {
    if (this.#ended || !this.#connected) return;
    const { random, link, slice, version, fleetHeld } = this.#options;
    this.#session = `${random.below(2 ** 32).toString(16)}${random.below(2 ** 32).toString(16)}`;
    this.#sliceNext = undefined;
    this.#reportSequence = -1;
    this.#reports.restore();
    this.#endWait();
    this.#startAnswerTimeout();
    this.#send("hello", {
      session: this.#session,
      digest: slice.digest,
      version,
      fleet: fleetHeld(),
      ...abilitiesForSlice,
      takesPacked: link.takesPacked,
      // After a failure the board asks for all Nodes, in case their short digests have misled the voter.
      nodeArcs: this.#failures === 0 ? slice.nodeArcs() : undefined,
    } satisfies Hello);
  }

  /** Starts a new session after a delay that grows each time, so that a voter with invalid answers is not flooded. */
  #restartSessionLater(why: string): void {
    const { clock, random, log } = this.#options;
    this.#cancelTimer();
    this.#forgetParts();
    if (this.#ended || !this.#connected) return;
    log.info("starting a new session with the voter", { why });
    const delayMs = this.#failures === 0 ? 0 : backoffMs(helloAgain, this.#failures - 1, random);
    this.#failures += 1;
    this.#cancelHello();
    this.#cancelHello = clock.after(delayMs, () => this.#startSession());
  }

  #startAnswerTimeout(): void {
    this.#cancelTimer();
    this.#cancelTimer = this.#options.clock.after(answerMsMax, () => this.#restartSessionLater("no answer"));
  }

  #onMessage(kind: DownKind, payload: Uint8Array): void {
    if (kind !== "slice" && kind !== "ack" && kind !== "part") return;
    // One message at a time: a slice is on disk before the next message is processed.
    void this.#inTurn(async () => {
      try {
        const text = kind === "part" ? this.#receivePart(payload) : new TextDecoder().decode(payload);
        if (text === undefined) return;
        const body: unknown = JSON.parse(text);
        if (kind === "ack") this.#onAck(ackSchema.parse(body));
        else await this.#onSlice(sliceMessageSchema.parse(body));
      } catch (thrown) {
        this.#options.log.error("cannot process a message from the voter", { kind, error: messageOf(thrown) });
        this.#restartSessionLater("unreadable message");
        // A board that cannot store its slice must still be able to report that failure.
        this.#sendReport();
      }
    });
  }

  /** Adds one part of a split message. Returns the full text after the last part, otherwise undefined. */
  #receivePart(payload: Uint8Array): string | undefined {
    const collected = this.#parts.addPart(payload, this.#session);
    if (collected.type === "outOfTurn") return undefined;
    this.#cancelPartTimer();
    if (collected.type === "whole") return collected.text;
    // The voter has answered, but the message is not complete.
    if (this.#sliceNext === undefined) this.#cancelTimer();
    this.#cancelPartTimer = this.#options.clock.after(partMsMax, () =>
      this.#restartSessionLater("a part of the slice is missing"),
    );
    this.#send("part", collected.next);
    return undefined;
  }

  #forgetParts(): void {
    this.#cancelPartTimer();
    this.#parts.forget();
  }

  async #onSlice(message: SliceMessage): Promise<void> {
    if (message.session !== this.#session || this.#ended) return;
    const isFirst = this.#sliceNext === undefined;
    if (isFirst ? message.type === "change" : message.sequence !== this.#sliceNext) {
      this.#restartSessionLater("a slice message is missing");
      return;
    }
    this.#sliceNext = message.sequence + 1;
    if (message.timeMs !== undefined) this.#options.onTime?.(message.timeMs);
    const { changed, inStep } = await this.#options.slice.applyMessage(message);
    if (changed) this.#options.onSlice();
    if (!inStep) {
      this.#restartSessionLater("the slice differs from the voter's");
      return;
    }
    if (!isFirst) return;
    this.#cancelTimer();
    this.#failures = 0;
    this.#options.onInStep?.();
    this.#sendReport();
  }

  #onAck({ session, sequence }: { session: string; sequence: number }): void {
    if (session !== this.#session || sequence < this.#reportSequence) return;
    this.#cancelTimer();
    this.#reports.acknowledge();
    this.#sendReport();
  }

  /** Sends the next report, unless one is still unacknowledged. New items then wait for the following report. */
  #sendReport(): void {
    if (!this.#connected || this.#sliceNext === undefined || this.#cancelWait !== undefined) return;
    const items = this.#reports.take();
    if (items === undefined) return;
    this.#reportSequence += 1;
    const report: Report = { session: this.#session, sequence: this.#reportSequence, items: [...items] };
    this.#startAnswerTimeout();
    this.#send("report", report);
  }

  #send(kind: "hello" | "report" | "part", body: Hello | Report | PartQuestion): void {
    this.#options.link.send(kind, new TextEncoder().encode(JSON.stringify(body))).catch((thrown: unknown) => {
      this.#options.log.debug("cannot reach the voter", { kind, error: messageOf(thrown) });
    });
  }
}
