/**
 * The board's end of all streams. Accepts those that arrive over the link to its home voter, and ends all of them when
 * that link is lost.
 */
import type { Clock } from "#lib/clock.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { StreamRequest } from "#protocol/board-stream.ts";
import type { HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { unavailableFailure } from "#protocol/board-streams/stream-failures.ts";
import { decodeFrame, encodeFrame, readHeader, type StreamFrame } from "#protocol/board-streams/stream-frame.ts";
import { StreamLink } from "#protocol/board-streams/stream-link.ts";

/** The maximum number of open streams. Each may buffer 256 KiB in each direction. */
const streamsMax = 128;
const tickMs = 1_000;

/**
 * Serves one request: calls `accept`, or refuses with `end`. Ends the stream when done. `signal` aborts when the stream
 * has ended on either side. If it throws, the stream ends with an internal error.
 */
export type StreamHandler = (stream: StreamEndpoint, request: StreamRequest, signal: AbortSignal) => Promise<void>;

export interface StreamAcceptorOptions {
  readonly node: string;
  readonly carrier: HomeStreamCarrier;
  readonly clock: Clock;
  readonly log: Logger;
  readonly handle: StreamHandler;
}

export class StreamAcceptor {
  readonly #options: StreamAcceptorOptions;
  readonly #streams = new Map<number, StreamEndpoint>();
  #link: StreamLink;
  #isUp = false;
  #cancelTick: (() => void) | undefined;

  constructor(options: StreamAcceptorOptions) {
    this.#options = options;
    this.#link = this.#newLink();
    options.carrier.onStream((message) => this.#receive(message));
    options.carrier.onConnection((connected) => {
      this.#isUp = connected;
      // Keep the link on connect: a voter may already have opened a stream that the board could not answer yet.
      if (connected) this.#link.begin();
      else {
        this.#link = this.#newLink();
        this.close();
      }
    });
  }

  get size(): number {
    return this.#streams.size;
  }

  /** Ends all streams on this side. */
  close(): void {
    const failure = unavailableFailure("the board's connection to the fleet was lost");
    for (const stream of this.#streams.values()) stream.drop(failure);
  }

  #newLink(): StreamLink {
    const { carrier, clock } = this.#options;
    return new StreamLink({
      send: (message) => carrier.sendStream(message),
      nowMs: () => clock.monotonicMs(),
      isUp: () => this.#isUp,
    });
  }

  #receive(message: Uint8Array): void {
    const frame = this.#link.receive(message);
    const header = frame === undefined ? undefined : readHeader(frame);
    if (frame === undefined || header === undefined || header.isFromBoard) return;
    if (header.type === "open") this.#openStream(header.id, frame);
    else if (this.#streams.has(header.id)) this.#streams.get(header.id)?.receive(frame);
    else if (header.type !== "close")
      this.#replyWithoutStream(header.id, { type: "end", end: unavailableFailure("the stream is over") });
  }

  #openStream(id: number, message: Uint8Array): void {
    const { node, clock, log, handle } = this.#options;
    const open = decodeFrame(message);
    if (open?.type !== "open" || open.node !== node) {
      const text = `board ${node} does not support this type of stream: install the same version on all boards`;
      this.#replyWithoutStream(id, { type: "end", end: { type: "failed", reason: "BadRequest", message: text } });
      return;
    }
    if (this.#streams.size >= streamsMax) {
      const text = `${streamsMax} streams of board ${node} are open already: end some of them first`;
      this.#replyWithoutStream(id, { type: "end", end: { type: "failed", reason: "Unavailable", message: text } });
      return;
    }
    this.#streams.get(id)?.drop(unavailableFailure("the stream was opened again"));
    const ended = new AbortController();
    const link = this.#link;
    const stream: StreamEndpoint = new StreamEndpoint({
      id,
      peer: "the voter",
      nowMs: () => clock.monotonicMs(),
      onReady: () => link.wake(stream),
      onEnd: () => ended.abort(new Error("the stream has ended")),
      onOver: () => {
        if (this.#streams.get(id) === stream) this.#streams.delete(id);
      },
    });
    this.#streams.set(id, stream);
    this.#scheduleTick();
    log.debug("stream opened", { type: open.request.type, session: id });
    handle(stream, open.request, ended.signal).catch((thrown: unknown) => {
      if (!ended.signal.aborted) stream.end({ type: "failed", reason: "Internal", message: messageOf(thrown) });
    });
  }

  /** Sends a reply frame for a stream that does not exist. */
  #replyWithoutStream(id: number, frame: StreamFrame): void {
    this.#link.send(encodeFrame({ id, isFromBoard: true, sequence: 0 }, frame));
  }

  #scheduleTick(): void {
    this.#cancelTick ??= this.#options.clock.after(tickMs, () => {
      this.#cancelTick = undefined;
      this.#link.tick();
      for (const stream of this.#streams.values()) stream.tick();
      if (this.#streams.size > 0) this.#scheduleTick();
    });
  }
}
