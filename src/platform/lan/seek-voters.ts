/**
 * Searches the LAN for voters when a board reaches none. An answer is only a hint: the voter there must prove its
 * identity with its certificate, as at any other address.
 */
import { type BackoffLimits, backoffMs } from "../../lib/backoff.ts";
import { type Clock, delay, pulseMs, untilNext } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import type { Random } from "../../lib/random.ts";
import type { Lan, OpenLan } from "./lan-socket.ts";
import { encodeQuestion, readPacket } from "./voter-records.ts";

/** Longer than an election, and than it takes to find another home. */
const timeoutMs = 4_000;
/** Boards that lose their voter at one moment do not ask at one moment. */
const firstWithinMs = 2_000;
/** For a board that has no address on the LAN now. */
const absentMs = 5_000;
const backoff: BackoffLimits = { delayMsMin: 2_000, delayMsMax: 300_000 };
const meteredBackoff: BackoffLimits = { delayMsMin: 60_000, delayMsMax: 3_600_000 };
/** What several boards ask within this time counts as one question. */
const togetherMs = 1_000;
/** A fleet has five voters at most, and each address costs a try. */
const foundMax = 8;

export interface SeekingOptions {
  readonly open: OpenLan;
  /** See `serviceOf`. */
  readonly service: string;
  /** Whether no voter can be reached, or, from a voter, no leader. */
  readonly isLost: () => boolean;
  /** Control brokers that may be voters', `192.168.1.11:8883`, the newest first. */
  readonly onFound: (voters: readonly string[]) => void;
  readonly isMetered: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Resolves when the signal aborts; never rejects. Says nothing as long as the board is not lost. */
export async function seekVoters(options: SeekingOptions, signal: AbortSignal): Promise<void> {
  const { isLost, clock } = options;
  const search = new Search(options);
  for (let lostSinceMs: number | undefined; !signal.aborted; ) {
    if (!isLost()) {
      lostSinceMs = undefined;
      search.end();
    } else {
      lostSinceMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - lostSinceMs >= timeoutMs) await search.goOn();
    }
    await delay(clock, untilNext(clock, pulseMs), signal).catch(() => {});
  }
  search.end();
}

class Search {
  readonly #options: SeekingOptions;
  readonly #question: Buffer;
  #lan: Lan | undefined;
  #found: readonly string[] = [];
  #askedCount = 0;
  #askedMs = Number.NEGATIVE_INFINITY;
  #nextMs = Number.NEGATIVE_INFINITY;

  constructor(options: SeekingOptions) {
    this.#options = options;
    this.#question = encodeQuestion(options.service);
  }

  /** Asks, when it is time to. In between it listens: others ask too, and voters say where they are when they start. */
  async goOn(): Promise<void> {
    if (this.#options.clock.monotonicMs() < this.#nextMs) return;
    if (this.#lan === undefined) {
      this.#lan = await this.#listen();
      return;
    }
    this.#noteAsked();
    this.#lan.join();
    this.#lan.send(this.#question);
  }

  end(): void {
    this.#lan?.close();
    this.#lan = undefined;
    this.#askedCount = 0;
    this.#nextMs = Number.NEGATIVE_INFINITY;
  }

  async #listen(): Promise<Lan | undefined> {
    const { open, clock, random, log } = this.#options;
    try {
      const lan = await open((packet, sender) => this.#hear(packet, sender));
      this.#nextMs = clock.monotonicMs() + (lan === undefined ? absentMs : firstWithinMs * random.next());
      if (lan !== undefined) log.info("no voter answers at a known address: searching the LAN");
      return lan;
    } catch (error) {
      if (this.#askedCount === 0) {
        log.warn("no voter answers, and the LAN cannot be searched", { reason: messageOf(error) });
      }
      this.#noteAsked();
      return undefined;
    }
  }

  #hear(packet: Buffer, sender: string): void {
    const { service, onFound, clock, log } = this.#options;
    const heard = readPacket(service, packet, sender);
    // Every board receives the answer.
    if (heard?.kind === "question" && clock.monotonicMs() - this.#askedMs >= togetherMs) this.#noteAsked();
    if (heard?.kind !== "answer" || heard.voters.every((voter) => this.#found.includes(voter))) return;
    this.#found = Array.from(new Set([...heard.voters, ...this.#found])).slice(0, foundMax);
    log.info("found voters on the LAN", { voters: heard.voters });
    onFound(this.#found);
  }

  #noteAsked(): void {
    const { clock, random, isMetered } = this.#options;
    const waitMs = backoffMs(isMetered ? meteredBackoff : backoff, this.#askedCount, random);
    this.#askedCount += 1;
    this.#askedMs = clock.monotonicMs();
    this.#nextMs = this.#askedMs + waitMs;
  }
}
