/** Publishes the public topics on a broker that is not a voter's own: a shared one, or a user's. */
import type { TelemetryOutlet } from "./ports.ts";

export interface RetainedPublisher {
  /** An empty payload deletes the retained message. */
  publishRetained(topic: string, payload: Uint8Array): void;
  publish(topic: string, payload: Uint8Array): void;
}

export class BrokerOutlet implements TelemetryOutlet {
  readonly #publisher: RetainedPublisher;
  readonly #handlers: ((hasReaders: boolean) => void)[] = [];
  readonly #retained = new Map<string, string>();
  #hasReaders = false;

  constructor(publisher: RetainedPublisher) {
    this.#publisher = publisher;
  }

  /** True while this voter publishes here, because such a broker does not reveal whether there are subscribers. */
  get hasReaders(): boolean {
    return this.#hasReaders;
  }

  onReadersChange(handler: (hasReaders: boolean) => void): void {
    this.#handlers.push(handler);
  }

  /** Turns publishing on or off. A voter publishes only while it is the leader and is connected. */
  setPublishing(isSpeaking: boolean): void {
    if (isSpeaking === this.#hasReaders) return;
    this.#hasReaders = isSpeaking;
    // Clears the cache, because every topic is sent again whenever a voter starts publishing.
    this.#retained.clear();
    for (const handler of this.#handlers) handler(isSpeaking);
  }

  /** Whether this voter has published the topic since it began publishing here. */
  has(topic: string): boolean {
    return this.#retained.has(topic);
  }

  retain(topic: string, payload: string | undefined): void {
    if (!this.#hasReaders) return;
    const next = payload ?? "";
    if (this.#retained.get(topic) === next) return;
    if (payload === undefined) this.#retained.delete(topic);
    else this.#retained.set(topic, next);
    this.#publisher.publishRetained(topic, new TextEncoder().encode(next));
  }

  publish(topic: string, payload: string): void {
    if (this.#hasReaders) this.#publisher.publish(topic, new TextEncoder().encode(payload));
  }
}
