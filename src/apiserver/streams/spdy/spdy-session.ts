/**
 * The server's end of a SPDY/3.1 session.
 *
 * Sending ignores flow-control windows: Kubernetes' own clients never widen theirs, and a stream would stop at 65,536
 * bytes. TCP slows the server down instead. Bytes that wait to be read here slow the client down.
 */
import type { Clock } from "#lib/clock.ts";
import { type ByteLink, LinkClosedError } from "../byte-link.ts";
import { startProbing } from "../probe.ts";
import { SpdyFrameReader } from "./frame-reader.ts";
import { SpdyFrameWriter } from "./frame-writer.ts";
import { resetStatus, SpdyError, type SpdyFrame } from "./spdy-frame.ts";
import { SpdyStream, type SpdyStreamOwner } from "./spdy-stream.ts";

/** The most streams in one session; port forwarding needs two per connection. */
const streamsMax = 512;
/** The maximum number of unread bytes over all streams of a session. */
const unreadBytesMax = 256 * 1024;
/** The bytes that a client may still send after the session has ended, before it notices. */
const lateBytesMax = 4 * 1024 * 1024;
const goAwayProtocolError = 1;
const serverPing = 2;

export class SpdySession {
  readonly #link: ByteLink;
  readonly #clock: Clock;
  readonly #onStream: (stream: SpdyStream) => void;
  readonly #reader = new SpdyFrameReader();
  readonly #writer = new SpdyFrameWriter();
  readonly #streams = new Map<number, SpdyStream>();
  readonly #ended = new AbortController();
  readonly #owner: SpdyStreamOwner;
  #lastStreamId = 0;
  #unreadBytes = 0;
  #onSpace: () => void = () => {};

  constructor(link: ByteLink, clock: Clock, onStream: (stream: SpdyStream) => void) {
    this.#link = link;
    this.#clock = clock;
    this.#onStream = onStream;
    this.#owner = {
      send: (frame) => this.#send(frame),
      onTaken: (cost) => this.#releaseUnread(cost),
      onClosed: (streamId) => this.#streams.delete(streamId),
    };
  }

  /** Aborts when the session has ended, by either side. */
  get signal(): AbortSignal {
    return this.#ended.signal;
  }

  /** Serves the session until either side ends the connection. Rejects if `onStream` throws. */
  async run(): Promise<void> {
    try {
      let lateBytes = 0;
      for await (const bytes of this.#link.read()) {
        if (!this.signal.aborted) await this.#receiveBytes(bytes);
        else lateBytes += bytes.length;
        if (lateBytes > lateBytesMax) return;
      }
    } finally {
      this.#end();
      this.#link.destroy();
    }
  }

  /**
   * Waits for the client to close after all streams have finished, however slowly it reads. Megabytes may still be in
   * the kernels' buffers. kubectl loses them if its next ping meets a closed socket, and then exits with status 0.
   */
  finish(): void {
    this.#end();
  }

  /** Ends the session, and disconnects the client soon. */
  close(): void {
    if (this.signal.aborted) return;
    this.#end();
    this.#link.end();
  }

  async #receiveBytes(bytes: Uint8Array): Promise<void> {
    try {
      for (const frame of this.#reader.read(bytes)) {
        if (this.signal.aborted) return;
        await this.#handleFrame(frame);
      }
      await this.#waitForSpace();
    } catch (error) {
      if (error instanceof SpdyError) {
        this.#goAway();
        this.#end();
        this.#link.end();
      } else if (!this.signal.aborted && !(error instanceof LinkClosedError)) throw error;
    }
  }

  async #handleFrame(frame: SpdyFrame): Promise<void> {
    switch (frame.type) {
      case "synStream":
        return this.#openStream(frame);
      case "data": {
        const stream = this.#streams.get(frame.streamId);
        if (stream !== undefined) this.#unreadBytes += stream.onData(frame.bytes, frame.isFinal);
        return;
      }
      case "headers":
        if (frame.isFinal) this.#streams.get(frame.streamId)?.onFinal();
        return;
      case "rstStream":
        this.#streams.get(frame.streamId)?.onReset();
        return;
      case "ping":
        // Answer only the client's pings, which have odd IDs. Even IDs are replies to this server's pings.
        if (frame.id % 2 === 1) await this.#send(frame);
        return;
      case "goAway":
        // The client opens no more streams; open ones continue until it closes the connection.
        return;
      case "synReply":
      case "settings":
      case "windowUpdate":
        return;
    }
  }

  async #openStream({ streamId, headers, isFinal }: Extract<SpdyFrame, { type: "synStream" }>): Promise<void> {
    if (streamId % 2 === 0 || streamId <= this.#lastStreamId)
      throw new SpdyError(`stream ${streamId} has an invalid ID: IDs must be odd and increasing`);
    this.#lastStreamId = streamId;
    if (this.#streams.size >= streamsMax) return this.#reset(streamId, resetStatus.refusedStream);
    const stream = new SpdyStream(streamId, headers, isFinal, this.#owner);
    this.#streams.set(streamId, stream);
    await this.#send({ type: "synReply", streamId, isFinal: false, headers: new Map() });
    this.#onStream(stream);
  }

  #reset(streamId: number, status: number): Promise<void> {
    return this.#send({ type: "rstStream", streamId, status });
  }

  async #send(frame: SpdyFrame): Promise<void> {
    this.signal.throwIfAborted();
    await this.#link.write(this.#writer.write(frame));
  }

  #goAway(): void {
    this.#send({ type: "goAway", lastStreamId: this.#lastStreamId, status: goAwayProtocolError }).catch(() => {});
  }

  #releaseUnread(cost: number): void {
    this.#unreadBytes -= cost;
    if (this.#unreadBytes < unreadBytesMax) this.#onSpace();
  }

  async #waitForSpace(): Promise<void> {
    if (this.#unreadBytes < unreadBytesMax) return;
    const endProbe = startProbing(this.#clock, () => {
      this.#send({ type: "ping", id: serverPing }).catch(() => this.#end());
    });
    while (this.#unreadBytes >= unreadBytesMax && !this.signal.aborted) {
      await new Promise<void>((resolve) => {
        this.#onSpace = resolve;
      });
    }
    endProbe();
  }

  #end(): void {
    if (this.signal.aborted) return;
    this.#ended.abort(new Error("the session has ended"));
    for (const stream of [...this.#streams.values()]) stream.onReset();
    this.#onSpace();
  }
}
