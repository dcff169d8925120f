/** Buffers the received bytes of one channel until they are read, up to the flow-control window. */
import { creditCost } from "./stream-frame.ts";

/** The maximum number of bytes in transit or unread, for each channel of a stream. */
export const windowCost = 256 * 1024;
/** Flow-control credit is returned after this many bytes are read, so that one message covers several frames. */
const grantCost = windowCost / 4;

export class ReceiveChannel implements AsyncIterable<Uint8Array> {
  readonly #onGrant: () => void;
  readonly #onDrained: () => void;
  readonly #chunks: Uint8Array[] = [];
  #granted = windowCost;
  #read = 0;
  #isFinished = false;
  #hasReader = false;
  #isDiscarding = false;
  #wake: (() => void) | undefined;

  /** `onGrant` is called when credit is ready for `takeGrant`, and `onDrained` when the reader has finished. */
  constructor(onGrant: () => void, onDrained: () => void) {
    this.#onGrant = onGrant;
    this.#onDrained = onDrained;
  }

  /** A reader is active, and has not reached the end. */
  get isBeingRead(): boolean {
    return this.#hasReader;
  }

  /** Buffers received bytes. Returns false if they exceed the granted credit or arrive after the end. */
  accept(bytes: Uint8Array): boolean {
    const cost = creditCost(bytes);
    if (this.#isFinished || cost > this.#granted) return false;
    this.#granted -= cost;
    if (this.#isDiscarding) this.#releaseCredit(cost);
    else this.#chunks.push(bytes);
    this.#wake?.();
    return true;
  }

  finish(): void {
    this.#isFinished = true;
    this.#wake?.();
  }

  /** Ends the channel and discards its unread data. */
  abandon(): void {
    this.#chunks.length = 0;
    this.finish();
  }

  /** Returns the credit to send to the other end now, or 0. */
  takeGrant(): number {
    if (this.#read < grantCost || this.#isFinished) return 0;
    const grant = this.#read;
    this.#read = 0;
    this.#granted += grant;
    return grant;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    this.#hasReader = true;
    try {
      for (;;) {
        const chunk = this.#chunks.shift();
        if (chunk !== undefined) {
          yield chunk;
          // Return the credit only after the reader has processed the chunk.
          this.#releaseCredit(creditCost(chunk));
        } else if (this.#isFinished) return;
        else {
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
          this.#wake = undefined;
        }
      }
    } finally {
      this.#discardInput();
      this.#hasReader = false;
      this.#onDrained();
    }
  }

  /** Discards all further data and returns its credit, so that a stopped reader does not block the writer. */
  #discardInput(): void {
    this.#isDiscarding = true;
    for (const chunk of this.#chunks.splice(0)) this.#releaseCredit(creditCost(chunk));
  }

  #releaseCredit(cost: number): void {
    this.#read += cost;
    if (this.#read >= grantCost && !this.#isFinished) this.#onGrant();
  }
}
