/**
 * A reader of a telemetry broker, with the messages that are still to be sent to it.
 *
 * A reader never blocks the broker. If a topic changes while the connection is full, its name is noted once, and its
 * latest state is sent when there is space. So a reader on a slow link gets fewer messages, not later ones.
 */
import type { Identity } from "#api/exchange.ts";
import { filtersOverlap, parseTopicFilter } from "#protocol/telemetry/topic-filter.ts";
import type { Subscription } from "../server/client-connection.ts";
import type { Explanation } from "../server/reasons.ts";
import { newsMax } from "./reader-limits.ts";

interface News {
  readonly topic: string;
  readonly payload: string;
}

export interface ReaderMessage extends News {
  readonly retain: boolean;
  /** The identifiers of the reader's subscriptions that match the topic. */
  readonly subscriptionIdentifiers: readonly number[];
}

/** The reader's connection. */
export interface ReaderLine {
  /** Whether the connection is full or closed. */
  readonly isFull: boolean;
  publish(message: ReaderMessage): void;
  end(why: Explanation): void;
}

interface HeldSubscription extends Subscription {
  readonly levels: readonly string[];
}

export interface TelemetryReaderOptions {
  readonly line: ReaderLine;
  readonly identity: Identity;
  /** The reader's current identity; undefined if its credential is no longer valid. */
  readonly identify: () => Promise<Identity | undefined>;
  readonly retained: ReadonlyMap<string, string>;
}

export class TelemetryReader {
  readonly identity: Identity;
  readonly identify: TelemetryReaderOptions["identify"];
  readonly #line: ReaderLine;
  readonly #retained: ReadonlyMap<string, string>;
  readonly #subscriptions = new Map<string, HeldSubscription>();
  /** The topics to send, in the order of their first change. The value is true if a new subscription is the reason. */
  readonly #due = new Map<string, boolean>();
  readonly #news: News[] = [];

  constructor({ line, identity, identify, retained }: TelemetryReaderOptions) {
    this.identity = identity;
    this.identify = identify;
    this.#line = line;
    this.#retained = retained;
  }

  get filters(): readonly string[] {
    return Array.from(this.#subscriptions.keys());
  }

  /** Sends the retained messages that the subscription asks for, and every later change. */
  subscribe(subscription: Subscription): void {
    const { filter, retainHandling } = subscription;
    const levels = parseTopicFilter(filter);
    if (levels === undefined) return;
    const isNew = !this.#subscriptions.has(filter);
    this.#subscriptions.set(filter, { ...subscription, levels });
    if (retainHandling === 0 || (retainHandling === 1 && isNew)) {
      for (const topic of this.#retained.keys()) {
        if (filtersOverlap(levels, topic.split("/"))) this.#due.set(topic, true);
      }
    }
    this.resume();
  }

  /** Removes a subscription. Returns false if it did not exist. */
  unsubscribe(filter: string): boolean {
    return this.#subscriptions.delete(filter);
  }

  subscribesTo(levels: readonly string[]): boolean {
    for (const subscription of this.#subscriptions.values()) {
      if (filtersOverlap(subscription.levels, levels)) return true;
    }
    return false;
  }

  /** Call this when a topic that the reader subscribes to has a new state. */
  markChanged(topic: string): void {
    if (!this.#due.has(topic)) this.#due.set(topic, false);
    this.resume();
  }

  publish(news: News): void {
    this.#news.push(news);
    if (this.#news.length > newsMax) this.#news.shift();
    this.resume();
  }

  /** Sends waiting messages until the connection is full. */
  resume(): void {
    while (!this.#line.isFull) {
      const message = this.#takeNextMessage();
      if (message === undefined) return;
      this.#line.publish(message);
    }
  }

  end(why: Explanation): void {
    this.#due.clear();
    this.#news.length = 0;
    this.#line.end(why);
  }

  #takeNextMessage(): ReaderMessage | undefined {
    const [due] = this.#due;
    if (due === undefined) {
      const news = this.#news.shift();
      return (
        news && {
          ...news,
          retain: false,
          subscriptionIdentifiers: subscriptionIds(this.#matchingSubscriptions(news.topic)),
        }
      );
    }
    const [topic, isFirst] = due;
    this.#due.delete(topic);
    const payload = this.#retained.get(topic);
    const fitting = this.#matchingSubscriptions(topic);
    return {
      topic,
      // An empty message reports a topic that was removed.
      payload: payload ?? "",
      retain: (isFirst && payload !== undefined) || fitting.some(({ retainAsPublished }) => retainAsPublished),
      subscriptionIdentifiers: subscriptionIds(fitting),
    };
  }

  #matchingSubscriptions(topic: string): readonly Subscription[] {
    const levels = topic.split("/");
    return [...this.#subscriptions.values()].filter((subscription) => filtersOverlap(subscription.levels, levels));
  }
}

function subscriptionIds(subscriptions: readonly Subscription[]): readonly number[] {
  return subscriptions.flatMap(({ identifier }) => identifier ?? []);
}
