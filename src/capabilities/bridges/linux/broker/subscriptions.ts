/** The subscriptions of one session. */
import type { Subscription } from "#platform/mqtt/server/mqtt-server.ts";
import { weighFilter } from "./broker-limits.ts";
import { matchesFilter, type RoutedMessage } from "./routed-message.ts";

export class Subscriptions {
  readonly #byFilter = new Map<string, Subscription>();
  /** The levels of the filters that have wildcards. Other filters are found by the topic itself. */
  readonly #wildcards = new Map<string, readonly string[]>();
  #weight = 0;

  get all(): Iterable<Subscription> {
    return this.#byFilter.values();
  }

  /** The sum of `weighFilter` for all filters. */
  get weight(): number {
    return this.#weight;
  }

  has(filter: string): boolean {
    return this.#byFilter.has(filter);
  }

  /** Adds a subscription, or replaces the one with the same filter. */
  set(subscription: Subscription): void {
    const { filter } = subscription;
    if (!this.has(filter)) this.#weight += weighFilter(filter);
    this.#byFilter.set(filter, subscription);
    if (/[+#]/.test(filter)) this.#wildcards.set(filter, filter.split("/"));
  }

  delete(filter: string): void {
    if (this.#byFilter.delete(filter)) this.#weight -= weighFilter(filter);
    this.#wildcards.delete(filter);
  }

  listMatching(message: RoutedMessage): readonly Subscription[] {
    const filters = this.has(message.topic) ? [message.topic] : [];
    for (const [filter, levels] of this.#wildcards) if (matchesFilter(levels, message)) filters.push(filter);
    return filters.flatMap((filter) => this.#byFilter.get(filter) ?? []);
  }
}
