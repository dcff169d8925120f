/** The retained messages of a local broker. Beyond the limit, the pod that has the most loses its oldest. */
import { fnv1a } from "#lib/fnv.ts";
import { PodShares } from "./pod-shares.ts";
import { matchesFilter, type RoutedMessage } from "./routed-message.ts";

const removedTopicsMax = 1_000;

export class RetainedMessages {
  /** The hashes of the topics whose message was removed or dropped. */
  readonly removedTopics = new Set<number>();
  /** The messages by their topics, the oldest first. */
  readonly #messages = new Map<string, RoutedMessage>();
  readonly #shares = new PodShares();
  readonly #readBytesMax: () => number;
  readonly #onDropped: (message: RoutedMessage) => void;

  constructor(readBytesMax: () => number, onDropped: (message: RoutedMessage) => void) {
    this.#readBytesMax = readBytesMax;
    this.#onDropped = onDropped;
  }

  get size(): number {
    return this.#messages.size;
  }

  get all(): Iterable<RoutedMessage> {
    return this.#messages.values();
  }

  /** Whether the topic has a retained message, or may have had one. After too many removals, that holds for all. */
  mayHaveHad(topic: string): boolean {
    const { removedTopics } = this;
    return this.#messages.has(topic) || removedTopics.has(fnv1a(topic)) || removedTopics.size >= removedTopicsMax;
  }

  /** Replaces the retained message of a topic. An empty message removes it. */
  set(message: RoutedMessage): void {
    this.#remove(this.#messages.get(message.topic));
    if (message.payload.length === 0) {
      this.#noteRemoval(message);
      return;
    }
    this.#messages.set(message.topic, message);
    this.#shares.add(message.sender, message.bytes);
    if (this.#shares.total > this.#readBytesMax()) this.#dropOverLimit();
  }

  /** Lists the messages that match a filter and have not expired. */
  list(filter: string, monotonicMs: number): readonly RoutedMessage[] {
    const levels = filter.split("/");
    const candidates = /[+#]/.test(filter) ? Array.from(this.all) : [this.#messages.get(filter) ?? []].flat();
    return candidates.filter((message) => message.expiresMs >= monotonicMs && matchesFilter(levels, message));
  }

  /** Frees a twentieth of the limit at once, so that a flood does not cause a search for each of its messages. */
  #dropOverLimit(): void {
    const sender = this.#shares.findLargestUser();
    for (const message of this.all) {
      if (this.#shares.total <= this.#readBytesMax() * 0.95) return;
      if (message.sender !== sender) continue;
      this.#remove(message);
      this.#noteRemoval(message);
      this.#onDropped(message);
    }
  }

  #noteRemoval({ topic }: RoutedMessage): void {
    if (this.removedTopics.size < removedTopicsMax) this.removedTopics.add(fnv1a(topic));
  }

  #remove(message: RoutedMessage | undefined): void {
    if (message === undefined) return;
    this.#messages.delete(message.topic);
    this.#shares.add(message.sender, -message.bytes);
  }
}
