/** Remembers the messages of quality 2 that a client may repeat, so that each is delivered once (MQTT 5 §4.3.3). */
import { crc32 } from "node:zlib";
import type { Clock } from "#lib/clock.ts";
import { forgetOldest } from "#lib/forget-oldest.ts";
import type { BridgeMessage } from "../../board/forwarder.ts";
import { offlineSessionsMax, unreleasedMax } from "./broker-limits.ts";

/** `failed`: the message may be stored at another attempt. `tooLarge`: it never will. */
export type StoreResult = "stored" | "failed" | "tooLarge";

interface Publisher {
  /** Delivers the message to the subscribers, and stores it. */
  publish(): Promise<StoreResult>;
  /** Only stores it. */
  store(): Promise<StoreResult>;
}

/** Common clients wait up to two minutes before they connect again. */
const reconnectMsMax = 300_000;

export class ReceivedMessages {
  /** The messages that the client has not released yet, by packet id. */
  readonly #messages = new Map<number, { readonly checksum: number; readonly result: Promise<StoreResult> }>();

  get size(): number {
    return this.#messages.size;
  }

  /**
   * Publishes a message, unless it is a repetition. The packet id alone does not show that: a program that has restarted
   * continues its session, but begins its ids anew.
   */
  publishOnce(packetId: number, message: BridgeMessage, publisher: Publisher): Promise<StoreResult> {
    const checksum = crc32(message.payload, crc32(message.topic));
    const earlier = this.#messages.get(packetId);
    const result =
      earlier?.checksum === checksum
        ? earlier.result.then((before) => (before === "failed" ? publisher.store() : before))
        : publisher.publish();
    this.#messages.set(packetId, { checksum, result });
    forgetOldest(this.#messages, unreleasedMax);
    return result;
  }

  release(packetId: number): void {
    this.#messages.delete(packetId);
  }
}

/**
 * The messages of the clients that were disconnected because one could not be stored. Many clients then repeat their
 * messages even in a clean session.
 */
export class InterruptedClients {
  readonly #clock: Clock;
  readonly #clients = new Map<string, { readonly received: ReceivedMessages; readonly untilMs: number }>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  keep(client: string, received: ReceivedMessages): void {
    if (received.size === 0) return;
    this.#clients.set(client, { received, untilMs: this.#clock.monotonicMs() + reconnectMsMax });
    forgetOldest(this.#clients, offlineSessionsMax);
  }

  take(client: string): ReceivedMessages | undefined {
    const kept = this.#clients.get(client);
    this.#clients.delete(client);
    return kept !== undefined && this.#clock.monotonicMs() < kept.untilMs ? kept.received : undefined;
  }
}
