/**
 * Searches the LAN for voters when a board reaches none. An answer is only a hint: the voter there must prove its
 * identity with its certificate, as at any other address.
 */
import { type BackoffLimits, backoffMs } from "#lib/backoff.ts";
import { type Clock, delay, msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Random } from "#lib/random.ts";
import type { Lan, OpenLan } from "./lan-socket.ts";
import { encodeQuestion, readPacket } from "./voter-records.ts";

/** How long a board waits before searching. Longer than an election, or a switch to another voter. */
const timeoutMs = 4_000;
/** The maximum random delay of the first query, so that boards do not all ask at once. */
const firstWithinMs = 2_000;
/** The retry delay while the board has no address on the LAN. */
const absentMs = 5_000;
const backoff: BackoffLimits = { delayMsMin: 2_000, delayMsMax: 300_000 };
const meteredBackoff: BackoffLimits = { delayMsMin: 60_000, delayMsMax: 3_600_000 };
/** Queries of several boards within this time count as one. */
const togetherMs = 1_000;
/** The maximum number of addresses kept. A fleet has at most five voters, and each address costs a connection attempt. */
const foundMax = 8;

export interface SeekingOptions {
  readonly open: OpenLan;
  /** The fleet's mDNS service name; see `mdnsServiceName`. */
  readonly service: string;
  /** Whether this board can reach no voter or, if it is a voter itself, no leader. */
  readonly isLost: () => boolean;
  /** Receives the unverified broker addresses of voters, such as `192.168.1.11:8883`, newest first. */
  readonly onFound: (voters: readonly string[]) => void;
  readonly isMetered: boolean;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
}

/** Searches for voters whenever `isLost` holds, until the signal aborts. Never rejects. */
export async function seekVoters(options: SeekingOptions, signal: AbortSignal): Promise<void> {
  const { isLost, clock } = options;
  const search = new Search(options);
  for (let lostSinceMs: number | undefined; !signal.aborted;) {
    if (!isLost()) {
      lostSinceMs = undefined;
      search.end();
    } else {
      lostSinceMs ??= clock.monotonicMs();
      if (clock.monotonicMs() - lostSinceMs >= timeoutMs) await search.queryIfDue();
    }
    await delay(clock, msUntilNextInterval(clock, pulseMs), signal).catch(() => {});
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

  /** Sends a query if one is due. Between queries, the socket still receives answers to other boards and announcements. */
  async queryIfDue(): Promise<void> {
    if (this.#options.clock.monotonicMs() < this.#nextMs) return;
    if (this.#lan === undefined) {
      this.#lan = await this.#openSocket();
      return;
    }
    this.#scheduleNextQuery();
    this.#lan.join();
    this.#lan.send(this.#question);
  }

  end(): void {
    this.#lan?.close();
    this.#lan = undefined;
    this.#askedCount = 0;
    this.#nextMs = Number.NEGATIVE_INFINITY;
  }

  async #openSocket(): Promise<Lan | undefined> {
    const { open, clock, random, log } = this.#options;
    try {
      const lan = await open((packet, sender) => this.#handlePacket(packet, sender));
      this.#nextMs = clock.monotonicMs() + (lan === undefined ? absentMs : firstWithinMs * random.next());
      if (lan !== undefined) log.info("no voter answers at a known address: searching the LAN");
      return lan;
    } catch (error) {
      if (this.#askedCount === 0) {
        log.warn("no voter answers, and the LAN cannot be searched", { reason: messageOf(error) });
      }
      this.#scheduleNextQuery();
      return undefined;
    }
  }

  #handlePacket(packet: Buffer, sender: string): void {
    const { service, onFound, clock, log } = this.#options;
    const heard = readPacket(service, packet, sender);
    // Another board's query postpones this board's, because every board receives the answer.
    if (heard?.kind === "question" && clock.monotonicMs() - this.#askedMs >= togetherMs) this.#scheduleNextQuery();
    if (heard?.kind !== "answer" || heard.voters.every((voter) => this.#found.includes(voter))) return;
    this.#found = Array.from(new Set([...heard.voters, ...this.#found])).slice(0, foundMax);
    log.info("found voters on the LAN", { voters: heard.voters });
    onFound(this.#found);
  }

  #scheduleNextQuery(): void {
    const { clock, random, isMetered } = this.#options;
    const waitMs = backoffMs(isMetered ? meteredBackoff : backoff, this.#askedCount, random);
    this.#askedCount += 1;
    this.#askedMs = clock.monotonicMs();
    this.#nextMs = this.#askedMs + waitMs;
  }
}
