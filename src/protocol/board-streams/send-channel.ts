/** Bytes to send on one channel: kept until the other end has space for them. */
import type { StreamChannel } from "../board-stream.ts";
import { windowCost } from "./receive-channel.ts";
import { creditCost, dataBytesMax, type StreamFrame } from "./stream-frame.ts";

/** How many bytes are queued before a writer must wait, so that it can fetch more while these are sent. */
const aheadBytes = 2 * dataBytesMax;

interface Waiting {
  readonly resolve: () => void;
  readonly reject: (reason: Error) => void;
}

export class SendChannel {
  readonly #channel: StreamChannel;
  readonly #chunks: Uint8Array[] = [];
  #queuedBytes = 0;
  #credit = windowCost;
  #state: "open" | "finishing" | "finished" = "open";
  #waiting: Waiting[] = [];

  constructor(channel: StreamChannel) {
    this.#channel = channel;
  }

  get isFinished(): boolean {
    return this.#state !== "open";
  }

  /** Everything that was written has been sent. */
  get isEmpty(): boolean {
    return this.#chunks.length === 0;
  }

  /** Queues bytes, and resolves when more may be written. */
  write(bytes: Uint8Array): Promise<void> {
    for (let start = 0; start < bytes.length; start += dataBytesMax) {
      this.#chunks.push(bytes.subarray(start, start + dataBytesMax));
    }
    this.#queuedBytes += bytes.length;
    if (this.#queuedBytes <= aheadBytes) return Promise.resolve();
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  finish(): void {
    if (this.#state === "open") this.#state = "finishing";
  }

  /** Adds credit from the other end. Returns false if the total exceeds the window. */
  addCredit(cost: number): boolean {
    this.#credit += cost;
    return this.#credit <= windowCost;
  }

  /** The next frame that may be sent. */
  next(): StreamFrame | undefined {
    const [chunk] = this.#chunks;
    if (chunk === undefined) {
      if (this.#state !== "finishing") return undefined;
      this.#state = "finished";
      return { type: "finish", channel: this.#channel };
    }
    if (creditCost(chunk) > this.#credit) return undefined;
    this.#chunks.shift();
    this.#credit -= creditCost(chunk);
    this.#queuedBytes -= chunk.length;
    if (this.#queuedBytes <= aheadBytes) for (const { resolve } of this.#waiting.splice(0)) resolve();
    return { type: "data", channel: this.#channel, bytes: chunk };
  }

  /** Discards the unsent data, and rejects the waiting writers. */
  abandon(reason: Error): void {
    this.#state = "finished";
    this.#chunks.length = 0;
    this.#queuedBytes = 0;
    for (const { reject } of this.#waiting.splice(0)) reject(reason);
  }
}
