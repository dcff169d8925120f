/** One stream of a SPDY session. */
import { LinkClosedError } from "../byte-link.ts";
import type { Channel } from "../channel.ts";
import { Inbox } from "../inbox.ts";
import { resetStatus, type SpdyFrame, type SpdyHeaders } from "./spdy-frame.ts";

/** The largest data frame, so that other streams' frames can be interleaved. */
const frameBytesMax = 32 * 1024;
/** Send a window update after half of the protocol's default 64 KiB window has been read. */
const windowUpdateBytes = 32 * 1024;

export interface SpdyStreamOwner {
  /** Sends a frame. Resolves when there is space for more; rejects if the session has ended. */
  send(frame: SpdyFrame): Promise<void>;
  /** Called when received bytes have been read, with their memory cost. */
  onTaken(cost: number): void;
  /** Called when both sides have finished the stream, or one has reset it. */
  onClosed(streamId: number): void;
}

export class SpdyStream implements Channel {
  readonly id: number;
  readonly headers: SpdyHeaders;
  readonly #owner: SpdyStreamOwner;
  readonly #inbox: Inbox;
  readonly #gone = new AbortController();
  #takenBytes = 0;
  #isReceiving: boolean;
  #isSending = true;

  constructor(id: number, headers: SpdyHeaders, isFinal: boolean, owner: SpdyStreamOwner) {
    this.id = id;
    this.headers = headers;
    this.#owner = owner;
    this.#inbox = new Inbox((bytes, cost) => this.#onBytesRead(bytes.length, cost));
    this.#isReceiving = !isFinal;
    if (isFinal) this.#inbox.end();
  }

  get gone(): AbortSignal {
    return this.#gone.signal;
  }

  read(): AsyncIterable<Uint8Array> {
    return this.#inbox.read();
  }

  async write(bytes: Uint8Array): Promise<void> {
    const { id } = this;
    for (let at = 0; at < bytes.length; at += frameBytesMax) {
      if (!this.#isSending) throw new LinkClosedError("the stream is closed");
      await this.#owner.send({
        type: "data",
        streamId: id,
        isFinal: false,
        bytes: bytes.subarray(at, at + frameBytesMax),
      });
    }
  }

  finish(): void {
    if (!this.#isSending) return;
    this.#isSending = false;
    this.#sendIgnoringErrors({ type: "data", streamId: this.id, isFinal: true, bytes: new Uint8Array() });
    this.#closeWhenDone();
  }

  /** Discards the input without waiting for its end, so that a client that never ends it holds no memory. */
  discardInput(): void {
    this.#isReceiving = false;
    this.#inbox.discardInput();
    this.#closeWhenDone();
  }

  reset(status: number = resetStatus.cancel): void {
    if (!this.#isSending && !this.#isReceiving) return;
    this.#sendIgnoringErrors({ type: "rstStream", streamId: this.id, status });
    this.onReset();
  }

  /** Queues received bytes, and returns the memory that they count for until they are read. */
  onData(bytes: Uint8Array, isFinal: boolean): number {
    const cost = this.#isReceiving ? this.#inbox.put(bytes) : 0;
    if (isFinal) this.onFinal();
    return cost;
  }

  onFinal(): void {
    this.#isReceiving = false;
    this.#inbox.end();
    this.#closeWhenDone();
  }

  /** The client has reset the stream, or the session has ended. */
  onReset(): void {
    this.#isSending = false;
    this.#gone.abort(new LinkClosedError("the client has closed the stream"));
    this.onFinal();
  }

  #onBytesRead(bytes: number, cost: number): void {
    this.#owner.onTaken(cost);
    if (!this.#isReceiving) return;
    this.#takenBytes += bytes;
    if (this.#takenBytes < windowUpdateBytes) return;
    this.#sendIgnoringErrors({ type: "windowUpdate", streamId: this.id, delta: this.#takenBytes });
    this.#takenBytes = 0;
  }

  /** Sends a frame and ignores errors, which only mean that the session has ended. */
  #sendIgnoringErrors(frame: SpdyFrame): void {
    this.#owner.send(frame).catch(() => {});
  }

  #closeWhenDone(): void {
    if (!this.#isReceiving && !this.#isSending) this.#owner.onClosed(this.id);
  }
}
