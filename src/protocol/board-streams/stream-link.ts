/**
 * Sends frames to one board or voter, on a connection that also carries more important messages. The streams take
 * turns, and the bytes in transit are limited, however slow the link is.
 */

/** A source of frames for the link. */
export interface FrameSource {
  /** Returns the next message to send, or undefined if there is none now. */
  nextMessage(): Uint8Array | undefined;
}

/**
 * The maximum number of bytes in transit between two ends, so that a slice or a vote waits behind no more than this:
 * one second on a line of 1 Mbit/s. It allows 6 MB/s with a round trip of 20 ms.
 */
const linkBytesMax = 128 * 1024;
const confirmBytes = linkBytesMax / 4;
/** How long to wait for a confirmation, which may have been lost. */
const confirmMsMax = 10_000;

/** The maximum number of queued answers for unknown streams: only a client that violates the protocol needs more. */
const queuedMax = 256;

/** The first byte of a confirmation message. No frame starts with it. */
const confirmation = 0xff;
const confirmationBytes = 5;

export interface StreamLinkOptions {
  /** Sends a message, or drops it if it cannot be sent now. */
  readonly send: (message: Uint8Array) => void;
  readonly nowMs: () => number;
  /** Whether the connection is up. The owner must call `begin` when it comes up. */
  readonly isUp?: () => boolean;
}

export class StreamLink {
  readonly #options: StreamLinkOptions;
  /** The sources that have data to send, in round-robin order. */
  readonly #ready = new Set<FrameSource>();
  readonly #queued: Uint8Array[] = [];
  #underWay = 0;
  #unconfirmed = 0;
  #sentMs = 0;
  #isPumping = false;

  constructor(options: StreamLinkOptions) {
    this.#options = options;
  }

  /** Call this when `source` has a message to send. */
  wake(source: FrameSource): void {
    this.#ready.add(source);
    this.#sendPending();
  }

  /** Queues a message that belongs to no open stream. Drops it if the queue is full. */
  send(message: Uint8Array): void {
    if (this.#queued.length < queuedMax) this.#queued.push(message);
    this.#sendPending();
  }

  /** Handles a received message. Returns it if it is a frame, or undefined for a confirmation. */
  receive(message: Uint8Array): Uint8Array | undefined {
    if (message[0] === confirmation) {
      if (message.length === confirmationBytes) {
        const count = new DataView(message.buffer, message.byteOffset).getUint32(1);
        this.#underWay = Math.max(0, this.#underWay - count);
        this.#sendPending();
      }
      return undefined;
    }
    this.#unconfirmed += message.length;
    if (this.#unconfirmed >= confirmBytes) this.#sendConfirmation();
    return message;
  }

  begin(): void {
    this.#sendPending();
  }

  /** Resumes sending after a lost confirmation. Call it about once a second while there are streams. */
  tick(): void {
    if (this.#ready.size + this.#queued.length === 0 || this.#options.nowMs() - this.#sentMs < confirmMsMax) return;
    this.#underWay = 0;
    this.#sendPending();
  }

  #sendPending(): void {
    // Guard against reentry: a source may call `wake` from `nextMessage`.
    if (this.#isPumping || this.#options.isUp?.() === false) return;
    this.#isPumping = true;
    try {
      while (this.#underWay < linkBytesMax) {
        const message = this.#queued.shift();
        if (message === undefined) break;
        this.#send(message);
      }
      for (const source of this.#ready) {
        if (this.#underWay >= linkBytesMax) return;
        this.#ready.delete(source);
        const message = source.nextMessage();
        if (message === undefined) continue;
        this.#send(message);
        // Move the source to the end of the set, so that this loop visits it again.
        this.#ready.add(source);
      }
    } finally {
      this.#isPumping = false;
    }
  }

  #send(message: Uint8Array): void {
    this.#underWay += message.length;
    this.#sentMs = this.#options.nowMs();
    this.#options.send(message);
  }

  #sendConfirmation(): void {
    const message = new Uint8Array(confirmationBytes);
    message[0] = confirmation;
    new DataView(message.buffer).setUint32(1, this.#unconfirmed);
    this.#unconfirmed = 0;
    this.#options.send(message);
  }
}
