/** A queue of received bytes. It reports the bytes that are read, so that its owner can slow the sender down. */

/** The memory overhead counted for each queued piece, so that many small pieces also reach the limit. */
const pieceBytes = 128;

export class Inbox {
  readonly #pieces: Uint8Array[] = [];
  readonly #onTaken: (bytes: Uint8Array, cost: number) => void;
  #isEnded = false;
  #isIgnored = false;
  #wake: () => void = () => {};

  /** `onTaken` is called once for each queued piece, when it is read or discarded. */
  constructor(onTaken: (bytes: Uint8Array, cost: number) => void = () => {}) {
    this.#onTaken = onTaken;
  }

  /** Queues bytes, and returns the memory that they count for until they are read. */
  put(bytes: Uint8Array): number {
    if (bytes.length === 0 || this.#isEnded) return 0;
    if (this.#isIgnored) {
      this.#onTaken(bytes, 0);
      return 0;
    }
    this.#pieces.push(bytes);
    this.#wake();
    return bytes.length + pieceBytes;
  }

  /** Marks the end of the input. */
  end(): void {
    this.#isEnded = true;
    this.#wake();
  }

  /** Discards all present and future bytes: there is no reader. */
  discardInput(): void {
    this.#isIgnored = true;
    for (let piece = this.#pieces.shift(); piece !== undefined; piece = this.#pieces.shift()) this.#releasePiece(piece);
    this.#wake();
  }

  /** Yields the queued bytes; call it only once. Stopping early discards the rest. */
  async *read(): AsyncGenerator<Uint8Array, void, undefined> {
    try {
      for (;;) {
        const piece = this.#pieces.shift();
        if (piece !== undefined) {
          yield piece;
          // Release the piece only after the reader has finished with it.
          this.#releasePiece(piece);
        } else if (this.#isEnded || this.#isIgnored) {
          return;
        } else {
          await new Promise<void>((resolve) => {
            this.#wake = resolve;
          });
        }
      }
    } finally {
      this.discardInput();
    }
  }

  #releasePiece(piece: Uint8Array): void {
    this.#onTaken(piece, piece.length + pieceBytes);
  }
}
