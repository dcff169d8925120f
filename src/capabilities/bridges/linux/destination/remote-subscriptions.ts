/**
 * Keeps the subscriptions of `receive` at one destination. Each request has one filter, and waits for the one before:
 * destinations limit the filters of a request, and some refuse a filter by closing the connection.
 */

import pLimit from "p-limit";
import type { Clock } from "#lib/clock.ts";
import { Deadline } from "../../board/deadline.ts";
import type { ErrorRecord } from "../../board/error-record.ts";
import { FailedRequests } from "../../board/failed-requests.ts";
import { firstErrorCode } from "../../board/failure-codes.ts";
import type { DestinationConnection } from "./destination-connection.ts";
import type { SessionRecord } from "./session-record.ts";

const retryLimits = { delayMsMin: 15_000, delayMsMax: 15 * 60_000 };
/** After a request has ended a connection, the next one only sends for this long. So any number of bad filters let messages pass. */
const sendingOnlyMs = 10_000;
/** When a subscription gets the retained messages (MQTT 5 §3.8.3.1). With 3.1.1, it always does. */
const replay = { always: 0, ifNew: 1, never: 2 } as const;
type Replay = (typeof replay)[keyof typeof replay];

export interface SubscriptionOptions {
  readonly filters: readonly string[];
  readonly record: SessionRecord;
  readonly clock: Clock;
  readonly errors: ErrorRecord;
  /** Called before each subscription. If it returns true, the retained messages are not asked for. */
  readonly postponesReplay: () => boolean;
}

export class RemoteSubscriptions {
  readonly #options: SubscriptionOptions;
  readonly #failures: FailedRequests;
  readonly #lock = pLimit(1);
  /** The filters to subscribe to. */
  readonly #due = new Map<string, Replay>();
  /** The filters that the session has, and `receive` no longer. */
  readonly #removed: Set<string>;
  /** Sends the next requests on the current connection. */
  #nextRequests: Deadline | undefined;
  #wasCutOff = false;
  #pauseEndMs = Number.NEGATIVE_INFINITY;

  constructor(options: SubscriptionOptions) {
    const { filters, record, clock, errors } = options;
    this.#options = options;
    this.#failures = new FailedRequests(clock, retryLimits, (problem) => errors.setCurrent("subscription", problem));
    this.#removed = new Set(record.filters.filter((filter) => !filters.includes(filter)));
    this.renew();
  }

  /** Subscribes to all filters again, which replays the retained messages. */
  renew(): void {
    for (const filter of this.#options.filters) this.#due.set(filter, replay.always);
    this.#nextRequests?.runWithin(0);
  }

  noteNewSession(): void {
    this.#removed.clear();
    this.renew();
  }

  /** A CONNECT whose answer is lost may have begun an empty session, which the next connection finds present. */
  noteUnansweredConnect(): void {
    for (const filter of this.#options.filters) this.#due.set(filter, this.#due.get(filter) ?? replay.ifNew);
  }

  /** Resolves when all requests have been answered or put off. */
  attach(connection: DestinationConnection): Promise<void> {
    const { clock } = this.#options;
    const sendRequests = () => this.#lock(() => this.#sendRequests(connection));
    const nextRequests = new Deadline(clock, () => void sendRequests());
    this.#nextRequests = nextRequests;
    void connection.ended.then(() => nextRequests.stop());
    if (this.#wasCutOff) this.#pauseEndMs = clock.monotonicMs() + sendingOnlyMs;
    this.#wasCutOff = false;
    return sendRequests();
  }

  async #sendRequests(connection: DestinationConnection): Promise<void> {
    while (!connection.isOver) {
      const filters = [...this.#due.keys(), ...this.#removed];
      const ready = filters.filter((filter) => this.#measureWaitMs(filter) === 0);
      // A filter that has failed before must not keep the others from their turn.
      const next = ready.find((filter) => !this.#failures.has(filter)) ?? ready[0];
      if (next === undefined) {
        this.#nextRequests?.runWithin(Math.min(...filters.map((filter) => this.#measureWaitMs(filter))));
        return;
      }
      if (this.#removed.has(next)) await this.#unsubscribe(connection, next);
      else await this.#subscribe(connection, next);
    }
  }

  #measureWaitMs(filter: string): number {
    return Math.max(this.#failures.measureWaitMs(filter), this.#pauseEndMs - this.#options.clock.monotonicMs());
  }

  async #subscribe(connection: DestinationConnection, filter: string): Promise<void> {
    const rh = this.#options.postponesReplay() ? replay.never : (this.#due.get(filter) ?? replay.always);
    this.#due.delete(filter);
    // No echoes, and retained flags as published.
    const options = connection.version === 5 && { nl: true, rap: true, rh };
    const code = await connection.subscribe({ topic: filter, qos: 1, ...options });
    if (code !== undefined && code < firstErrorCode) {
      this.#failures.noteSuccess(filter);
      this.#recordFilters();
      return;
    }
    this.#due.set(filter, replay.always);
    if (code === undefined && !(await this.#noteEnd(connection))) return;
    const cause = code === undefined ? "the connection has ended at" : "the destination refuses";
    const remedy = "allow it there, or leave it out of `receive`";
    this.#failures.noteFailure(filter, `${cause} the subscription to "${filter}": ${remedy}`);
  }

  /** A filter that stays only costs traffic. So a request that may have ended the connection is not repeated. */
  async #unsubscribe(connection: DestinationConnection, filter: string): Promise<void> {
    if ((await connection.unsubscribe(filter)) === undefined && !(await this.#noteEnd(connection))) return;
    this.#removed.delete(filter);
    this.#recordFilters();
  }

  /** Returns whether the unanswered request may have ended the connection. */
  async #noteEnd(connection: DestinationConnection): Promise<boolean> {
    this.#wasCutOff = (await connection.ended).mayBeRefusal;
    return this.#wasCutOff;
  }

  #recordFilters(): void {
    const { filters, record } = this.#options;
    record.setFilters([...filters, ...this.#removed]);
  }
}
