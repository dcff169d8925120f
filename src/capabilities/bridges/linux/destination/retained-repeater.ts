/**
 * Sends the pods' retained messages again to a destination that has lost its state, which a missing session shows. They
 * go through the backlog, so they keep its order and its pace.
 */
import { type Clock, delay } from "#lib/clock.ts";
import type { BridgeMessage, ForwarderSettings } from "../../board/forwarder.ts";
import { findRoute } from "../../board/routes.ts";
import { fromDestination, type RoutedMessage, readCurrentProperties } from "../broker/routed-message.ts";

/** This much is written at once. */
const batchBytes = 128 * 1_024;
const retryMs = 2_000;
/** The time in which parked messages have their first round. */
const parkedMs = 15_000;

export interface RepeaterOptions {
  readonly listRetained: () => Iterable<RoutedMessage>;
  readonly settings: () => Pick<ForwarderSettings, "send" | "receive">;
  readonly backlog: { readonly end: number; readonly state: { readonly cursor: number } };
  readonly parked: { readonly length: number };
  readonly hasSpaceFor: (bytes: number) => boolean;
  /** Stores a message in the backlog, and reports why if it cannot. */
  readonly append: (message: BridgeMessage) => Promise<void>;
  readonly clock: Clock;
}

export class RetainedRepeater {
  readonly #options: RepeaterOptions;
  /** For each retained message, the end of the backlog after its last copy. */
  readonly #ends = new WeakMap<BridgeMessage, number>();
  /** By topic. */
  readonly #due = new Map<string, RoutedMessage>();
  /** The end of the backlog when the session began. After a restart, any retained message may still be before it. */
  #sessionEnd = 0;
  readonly #stopping = new AbortController();
  #running: Promise<void> | undefined;

  constructor(options: RepeaterOptions) {
    this.#options = options;
  }

  /** Whether the bridge has anything to repeat, and so needs a session. */
  get hasMessages(): boolean {
    return this.#listOwn().next().done !== true;
  }

  /** Call this for each retained message on its way to the backlog, which needs no repetition until it has left. */
  async track(message: BridgeMessage, appending: Promise<void>): Promise<void> {
    this.#ends.set(message, Number.POSITIVE_INFINITY);
    await appending.finally(() => this.#ends.set(message, this.#options.backlog.end));
  }

  noteNewSession(): void {
    if (this.#stopping.signal.aborted) return;
    const { state, end } = this.#options.backlog;
    this.#sessionEnd = end;
    for (const message of this.#listOwn())
      if ((this.#ends.get(message) ?? 0) <= state.cursor) this.#due.set(message.topic, message);
    if (this.#due.size > 0) this.#running ??= this.#repeatAll();
  }

  /** Call this for each message that leaves. */
  noteSent({ topic, payload, retain }: BridgeMessage): void {
    if (retain && this.#due.get(topic)?.payload.equals(payload)) this.#due.delete(topic);
  }

  async stop(): Promise<void> {
    this.#stopping.abort(new Error("the bridge has stopped"));
    await this.#running;
  }

  async #repeatAll(): Promise<void> {
    const { backlog, parked, hasSpaceFor, clock } = this.#options;
    const { signal } = this.#stopping;
    if (parked.length > 0) await delay(clock, parkedMs, signal).catch(() => {});
    while (this.#due.size > 0 && !signal.aborted) {
      // Repetitions must not push readings out of a long backlog.
      const mayAppend = backlog.state.cursor >= this.#sessionEnd && hasSpaceFor(batchBytes);
      if (mayAppend) await Promise.allSettled(this.#appendBatch());
      else await delay(clock, retryMs, signal).catch(() => {});
    }
    this.#running = undefined;
  }

  /** Leaves out the messages that a pod has replaced meanwhile. */
  #appendBatch(): readonly Promise<void>[] {
    const { append, clock } = this.#options;
    const current = new Set(this.#listOwn());
    const appended: Promise<void>[] = [];
    let bytes = 0;
    for (const message of this.#due.values()) {
      if (bytes >= batchBytes) break;
      this.#due.delete(message.topic);
      if (!current.has(message)) continue;
      bytes += message.bytes;
      const properties = readCurrentProperties(message, clock.monotonicMs());
      appended.push(this.track(message, append({ ...message, properties })));
    }
    return appended;
  }

  /** Leaves out the topics of `receive`: others write to them, so the destination's message may be newer. */
  *#listOwn(): Generator<RoutedMessage> {
    const { listRetained, settings, clock } = this.#options;
    const { send, receive } = settings();
    for (const message of listRetained()) {
      const { sender, topic, expiresMs } = message;
      if (sender === fromDestination || expiresMs <= clock.monotonicMs()) continue;
      if (findRoute(send, topic) !== undefined && findRoute(receive, topic) === undefined) yield message;
    }
  }
}
