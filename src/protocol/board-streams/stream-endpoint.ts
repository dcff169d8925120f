/** One end of a stream, on the voter that opened it or on the board. Converts between frames and channel data. */
import type { BoardStream, StreamChannel, StreamEnd, StreamFailure, StreamRequest } from "../board-stream.ts";
import { OutgoingFrames, streamChannels } from "./outgoing-frames.ts";
import { ReceiveChannel } from "./receive-channel.ts";
import { toStreamError, unavailableFailure } from "./stream-failures.ts";
import { decodeFrame, encodeFrame, readHeader, type StreamFrame } from "./stream-frame.ts";

/**
 * Each end sends a keep-alive when it has no data. An end that receives nothing for `silentMsMax` considers the other
 * one gone.
 */
export const aliveMs = 1_500;
export const silentMsMax = 6_000;

export interface EndpointOptions {
  readonly id: number;
  /** The request to send, and the board to send it to. Undefined at the board's end of the stream. */
  readonly open?: { readonly node: string; readonly request: StreamRequest };
  /** The other end's name for error messages: `board b9`. */
  readonly peer: string;
  readonly nowMs: () => number;
  /** Called when `nextMessage` has a message to send. */
  readonly onReady: () => void;
  /** Called when either side ends the stream; this end's last frames may still be in transit. */
  readonly onEnd?: () => void;
  /** Called when the last frame was sent or received. After that, no frames are sent or accepted. */
  readonly onOver: () => void;
}

export class StreamEndpoint implements BoardStream {
  readonly id: number;
  /** Resolves with undefined when the board opens the stream, or with the reason if the stream ends first. */
  readonly opened: Promise<StreamEnd | undefined>;
  readonly ended: Promise<StreamEnd>;
  readonly #options: EndpointOptions;
  readonly #isBoard: boolean;
  readonly #receive: readonly [ReceiveChannel, ReceiveChannel, ReceiveChannel];
  readonly #outgoing = new OutgoingFrames();
  readonly #resolveOpened: (end: StreamEnd | undefined) => void;
  readonly #resolveEnded: (end: StreamEnd) => void;
  #end: StreamEnd | undefined;
  #isOver = false;
  #sent = 0;
  #heard = 0;
  #lastSentMs: number;
  #lastHeardMs: number;
  #onResize: ((columns: number, rows: number) => void) | undefined;

  constructor(options: EndpointOptions) {
    this.#options = options;
    this.id = options.id;
    this.#isBoard = options.open === undefined;
    this.#lastSentMs = this.#lastHeardMs = options.nowMs();
    const opened = Promise.withResolvers<StreamEnd | undefined>();
    const ended = Promise.withResolvers<StreamEnd>();
    this.opened = opened.promise;
    this.ended = ended.promise;
    this.#resolveOpened = opened.resolve;
    this.#resolveEnded = ended.resolve;
    const receiver = () => new ReceiveChannel(options.onReady, () => this.#resolveIfDrained());
    this.#receive = [receiver(), receiver(), receiver()];
    if (options.open !== undefined) this.#outgoing.send({ type: "open", ...options.open });
    else this.#heard = 1;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  write(channel: StreamChannel, bytes: Uint8Array): Promise<void> {
    const sender = this.#outgoing.channels[channel];
    const isOver = this.#end !== undefined || this.#outgoing.isEnding || sender.isFinished;
    if (isOver) return Promise.reject(toStreamError(this.#end ?? { type: "closed" }));
    const written = sender.write(bytes);
    this.#options.onReady();
    return written;
  }

  finish(channel: StreamChannel): void {
    this.#outgoing.channels[channel].finish();
    this.#options.onReady();
  }

  resize(columns: number, rows: number): void {
    this.#send({ type: "resize", columns: clampSize(columns), rows: clampSize(rows) });
  }

  read(channel: StreamChannel): AsyncIterable<Uint8Array> {
    return this.#receive[channel];
  }

  close(): void {
    for (const receiver of this.#receive) receiver.abandon();
    this.#markEnded({ type: "closed" });
    this.#resolveEnded({ type: "closed" });
    this.#sendLast(this.#isBoard ? { type: "end", end: { type: "closed" } } : { type: "close" }, true);
  }

  /** Accepts the stream request. Only for the board's end. */
  accept(): void {
    this.#send({ type: "opened" });
  }

  /** Ends the stream after all written data, or refuses it before `accept`. Only for the board's end. */
  end(end: StreamEnd): void {
    this.#sendLast({ type: "end", end }, false);
  }

  onResize(handler: (columns: number, rows: number) => void): void {
    this.#onResize = handler;
  }

  /** Ends the stream on both sides with an error. */
  fail(failure: StreamFailure): void {
    this.#markEnded(failure);
    this.#sendLast(this.#isBoard ? { type: "end", end: failure } : { type: "close" }, true);
  }

  /** Ends the stream on this side: the other end is gone. */
  drop(failure: StreamFailure): void {
    this.#markEnded(failure);
    this.#markOver();
  }

  /** Sends keep-alives and detects a silent peer. Call it about once a second. */
  tick(): void {
    if (this.#isOver) return;
    const nowMs = this.#options.nowMs();
    const silence = unavailableFailure(`nothing was heard of ${this.#options.peer} for ${silentMsMax / 1_000} s`);
    if (nowMs - this.#lastHeardMs > 2 * silentMsMax) {
      // Even the final frame could not be sent, so give up.
      this.drop(silence);
    } else if (nowMs - this.#lastHeardMs > silentMsMax) {
      // The other end is silent. Send it the failure anyway, because it may still be receiving.
      this.fail(silence);
    } else if (nowMs - this.#lastSentMs >= aliveMs && !this.#outgoing.hasControlFrames) {
      // Keep-alives continue while the final frame waits for a slow reader.
      this.#outgoing.send({ type: "alive" });
      this.#options.onReady();
    }
  }

  /** Returns the next message to send, taking data from the channels round-robin. */
  nextMessage(): Uint8Array | undefined {
    const frame = this.#isOver ? undefined : this.#outgoing.next(() => this.#nextGrant());
    if (frame === undefined) return undefined;
    const header = { id: this.id, isFromBoard: this.#isBoard, sequence: this.#sent };
    this.#sent += 1;
    this.#lastSentMs = this.#options.nowMs();
    const message = encodeFrame(header, frame);
    if (this.#outgoing.isLast(frame)) {
      this.#markEnded(frame.type === "end" ? frame.end : { type: "closed" });
      this.#markOver();
    }
    return message;
  }

  /** Handles the other end's next message. An invalid message ends only this stream. */
  receive(message: Uint8Array): void {
    if (this.#isOver) return;
    this.#lastHeardMs = this.#options.nowMs();
    const frame = decodeFrame(message);
    const isInOrder = readHeader(message)?.sequence === this.#heard;
    // A close or failure frame is valid even if earlier frames were lost.
    const isOver = frame?.type === "close" || (frame?.type === "end" && frame.end.type === "failed");
    if (!isInOrder && !isOver) {
      this.fail(unavailableFailure(`a message from ${this.#options.peer} was lost`));
      return;
    }
    this.#heard += 1;
    if (frame === undefined || !this.#handleFrame(frame)) {
      this.fail({ type: "failed", reason: "Internal", message: `${this.#options.peer} violated the stream protocol` });
    }
  }

  /** Handles a frame. Returns false if the frame violates the protocol. */
  #handleFrame(frame: StreamFrame): boolean {
    switch (frame.type) {
      case "data":
        // Tolerate refused data once the stream has ended, because nothing more is read then.
        return this.#receive[frame.channel].accept(frame.bytes) || this.#end !== undefined;
      case "finish":
        this.#receive[frame.channel].finish();
        return true;
      case "credit":
        this.#options.onReady();
        return this.#outgoing.channels[frame.channel].addCredit(frame.cost);
      case "alive":
        return true;
      case "opened":
        if (this.#isBoard) return false;
        this.#resolveOpened(undefined);
        return true;
      case "end":
        if (this.#isBoard) return false;
        this.#markEnded(frame.end);
        this.#markOver();
        return true;
      case "close":
        if (!this.#isBoard) return false;
        for (const receiver of this.#receive) receiver.abandon();
        this.#markEnded({ type: "closed" });
        this.#markOver();
        return true;
      case "resize":
        this.#onResize?.(frame.columns, frame.rows);
        return this.#isBoard;
      case "open":
      case "absent":
        return false;
    }
  }

  #nextGrant(): StreamFrame | undefined {
    for (const channel of streamChannels) {
      const cost = this.#receive[channel].takeGrant();
      if (cost > 0) return { type: "credit", channel, cost };
    }
    return undefined;
  }

  #send(frame: StreamFrame): void {
    if (this.#outgoing.isEnding || this.#isOver) return;
    this.#outgoing.send(frame);
    this.#options.onReady();
  }

  #sendLast(frame: StreamFrame, isUrgent: boolean): void {
    if (this.#isOver) return;
    this.#outgoing.sendLast(frame, isUrgent);
    this.#options.onReady();
  }

  /** Marks the stream as ended; the first reason counts. */
  #markEnded(end: StreamEnd): void {
    if (this.#end === undefined) {
      this.#end = end;
      this.#options.onEnd?.();
    }
    this.#outgoing.abandon(toStreamError(this.#end));
    for (const receiver of this.#receive) receiver.finish();
    this.#resolveOpened(this.#end);
    this.#resolveIfDrained();
  }

  #resolveIfDrained(): void {
    if (this.#end !== undefined && !this.#receive.some(({ isBeingRead }) => isBeingRead)) this.#resolveEnded(this.#end);
  }

  #markOver(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#options.onOver();
  }
}

function clampSize(size: number): number {
  return Math.max(0, Math.min(65_535, Math.trunc(size)));
}
