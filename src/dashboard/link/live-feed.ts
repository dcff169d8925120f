/** Keeps the page up to date: connects, reconnects with growing delays, and passes on messages in batches. */
import { backoffMs } from "#lib/backoff.ts";
import type { Random } from "#lib/random.ts";
import type { RawMessage } from "../state/read-message.ts";
import { MqttSession, type SessionEnd } from "./mqtt-session.ts";
import {
  allTopicsFilter,
  filtersForNamespaces,
  filtersPerKind,
  type Scope,
  subscribedNamespaces,
} from "./topic-filters.ts";

export type Connection =
  | { readonly type: "connecting" }
  | { readonly type: "live"; readonly sinceMs: number }
  | { readonly type: "lost"; readonly reason: string; readonly sinceMs: number; readonly retryAtMs: number }
  /** The token is no longer valid. */
  | { readonly type: "refused" };

export interface FeedOptions {
  readonly url: string;
  readonly fleet: string;
  readonly token: string;
  /** The namespaces to subscribe to one by one, if the user may not see all at once. */
  readonly namespaces: () => Promise<readonly string[]>;
  readonly onConnection: (connection: Connection) => void;
  readonly onMessages: (messages: readonly RawMessage[]) => void;
  /** Called with the topics of all retained messages once they have arrived. Any other object has been deleted. */
  readonly onWhole: (topics: ReadonlySet<string>) => void;
  readonly onScope: (scope: Scope) => void;
}

const pauses = { delayMsMin: 500, delayMsMax: 20_000 };
/** If no retained message arrives for this long, all are assumed to have arrived. */
const wholeMs = 1_500;
/** The minimum time between two updates, so that the page stays responsive with a busy fleet. */
const pauseMs = 100;
const hiddenFlushMs = 1_000;
const random: Random = { next: () => Math.random(), below: (limit) => Math.floor(Math.random() * limit) };

export class LiveFeed {
  readonly #options: FeedOptions;
  #session: MqttSession | undefined;
  #attempt = 0;
  #lostMs: number | undefined;
  #retryTimer: number | undefined;
  #wholeTimer: number | undefined;
  #kept: Set<string> | undefined;
  #queue: RawMessage[] = [];
  #isFlushDue = false;
  #flushedMs = 0;
  #isClosed = false;
  #scope: Scope = { granted: [], refused: [] };

  constructor(options: FeedOptions) {
    this.#options = options;
    this.#connect();
  }

  /** Reconnects at once instead of waiting for the delay. */
  retry(): void {
    if (this.#retryTimer === undefined) return;
    window.clearTimeout(this.#retryTimer);
    this.#connect();
  }

  close(): void {
    this.#isClosed = true;
    window.clearTimeout(this.#retryTimer);
    window.clearTimeout(this.#wholeTimer);
    this.#session?.close();
  }

  #connect(): void {
    this.#retryTimer = undefined;
    if (this.#lostMs === undefined) this.#options.onConnection({ type: "connecting" });
    const session: MqttSession = new MqttSession(this.#options.url, this.#options.token, {
      onReady: () => {
        void this.#subscribe(session);
      },
      onMessage: (message) => this.#queueMessage(message),
      onEnd: (end, lastPacketMs) => this.#handleSessionEnd(end, lastPacketMs),
    });
    this.#session = session;
  }

  /** Subscribes to one more namespace. Resolves to whether the user has access to it. */
  async subscribeToNamespace(namespace: string): Promise<boolean> {
    const session = this.#session;
    if (session === undefined) return false;
    await this.#subscribeToNamespaces(session, [namespace]);
    return subscribedNamespaces(this.#scope)?.includes(namespace) ?? true;
  }

  async #subscribe(session: MqttSession): Promise<void> {
    const { fleet, onConnection, namespaces } = this.#options;
    this.#attempt = 0;
    this.#lostMs = undefined;
    this.#kept = new Set();
    this.#restartRetainedTimer();
    onConnection({ type: "live", sinceMs: Date.now() });
    this.#scope = { granted: [], refused: [] };
    if ((await this.#subscribeToFilters(session, allTopicsFilter(fleet))).length === 0) {
      this.#options.onScope({ granted: allTopicsFilter(fleet), refused: [] });
      return;
    }
    this.#scope = { granted: [], refused: [] };
    await this.#subscribeToFilters(session, filtersPerKind(fleet));
    if (filtersForNamespaces(this.#scope, ["any"]).length > 0)
      await this.#subscribeToNamespaces(session, await namespaces());
    else this.#options.onScope(this.#scope);
  }

  async #subscribeToNamespaces(session: MqttSession, namespaces: readonly string[]): Promise<void> {
    const filters = filtersForNamespaces(this.#scope, namespaces).filter(
      (filter) => !this.#scope.granted.includes(filter),
    );
    if (filters.length > 0) await this.#subscribeToFilters(session, filters);
    if (session === this.#session) this.#options.onScope(this.#scope);
  }

  /** Subscribes, records the granted and refused filters in the scope, and returns the refused ones. */
  async #subscribeToFilters(session: MqttSession, filters: readonly string[]): Promise<readonly string[]> {
    const refused = await session.subscribe(filters);
    const { granted, refused: before } = this.#scope;
    this.#scope = {
      granted: [...granted, ...filters.filter((filter) => !refused.includes(filter))],
      refused: [...before, ...refused],
    };
    return refused;
  }

  #queueMessage(message: RawMessage): void {
    this.#queue.push(message);
    if (this.#kept !== undefined) {
      this.#kept.add(message.topic);
      if (message.isRetained) this.#restartRetainedTimer();
    }
    if (this.#isFlushDue) return;
    this.#isFlushDue = true;
    // Timers take their delay modulo 2^32, which turns a very negative one into days.
    const delayMs = Math.max(0, this.#flushedMs + pauseMs - Date.now());
    // Browsers give hidden pages no animation frames.
    if (document.hidden) window.setTimeout(() => this.#flush(), hiddenFlushMs);
    else window.setTimeout(() => requestAnimationFrame(() => this.#flush()), delayMs);
  }

  #restartRetainedTimer(): void {
    window.clearTimeout(this.#wholeTimer);
    this.#wholeTimer = window.setTimeout(() => {
      this.#flush();
      const topics = this.#kept;
      this.#kept = undefined;
      if (topics !== undefined && topics.size > 0) this.#options.onWhole(topics);
    }, wholeMs);
  }

  #flush(): void {
    this.#isFlushDue = false;
    this.#flushedMs = Date.now();
    const messages = this.#queue;
    this.#queue = [];
    if (messages.length > 0) this.#options.onMessages(messages);
  }

  #handleSessionEnd(end: SessionEnd, lastPacketMs: number): void {
    this.#session = undefined;
    window.clearTimeout(this.#wholeTimer);
    this.#kept = undefined;
    if (this.#isClosed) return;
    if (end.type === "refused") {
      this.#options.onConnection({ type: "refused" });
      return;
    }
    const delayMs = backoffMs(pauses, this.#attempt, random);
    this.#attempt += 1;
    const nowMs = Date.now();
    this.#lostMs ??= lastPacketMs;
    const { reason } = end;
    this.#options.onConnection({ type: "lost", reason, sinceMs: this.#lostMs, retryAtMs: nowMs + delayMs });
    this.#retryTimer = window.setTimeout(() => this.#connect(), delayMs);
  }
}
