/**
 * Paces the messages of one connection. A backlog must not fill the buffers of a thin uplink, where the fleet's own
 * link would wait behind it. So the unacknowledged bytes shrink when acknowledgements take longer, as in RFC 6817.
 */
import type { Clock } from "#lib/clock.ts";

const windowBytesMin = 2 * 1024;
const windowBytesMax = 256 * 1024;
/** The delay that a backlog may add to twice the link's shortest round trip. */
const addedDelayMsMax = 250;
/** After a pause, the bytes of this much time may leave at once. */
const burstMs = 100;

export class SendWindow {
  readonly #clock: Clock;
  #windowBytes = 2 * windowBytesMin;
  #unacknowledgedBytes = 0;
  #roundTripMsMin = Number.POSITIVE_INFINITY;
  #freeAtMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** The time until the rate allows the next message. */
  get pauseMs(): number {
    return Math.max(0, this.#freeAtMs - this.#clock.monotonicMs());
  }

  /** A message that is larger than the window travels alone. */
  hasSpaceFor(bytes: number): boolean {
    return this.#unacknowledgedBytes === 0 || this.#unacknowledgedBytes + bytes <= this.#windowBytes;
  }

  /** Counts a message as sent. Returns the function to call when it is acknowledged. */
  noteSent(bytes: number, bytesPerSecond: number): () => void {
    const sentMs = this.#clock.monotonicMs();
    this.#freeAtMs = Math.max(this.#freeAtMs, sentMs - burstMs) + (bytes / bytesPerSecond) * 1_000;
    this.#unacknowledgedBytes += bytes;
    const isWindowUsed = this.#unacknowledgedBytes > this.#windowBytes / 2;
    return () => {
      const roundTripMs = this.#clock.monotonicMs() - sentMs;
      this.#roundTripMsMin = Math.min(this.#roundTripMsMin, roundTripMs);
      this.#unacknowledgedBytes -= bytes;
      // Mosquitto uses Nagle's algorithm by default, so an acknowledgement may wait a whole round trip on an empty link.
      if (roundTripMs > 2 * this.#roundTripMsMin + addedDelayMsMax)
        this.#windowBytes = Math.max(windowBytesMin, this.#windowBytes - bytes / 2);
      else if (isWindowUsed) this.#windowBytes = Math.min(windowBytesMax, this.#windowBytes + bytes / 2);
    };
  }
}
