/**
 * One end of a connection between the `bramble` command and a board. The connection outlives its routes: each end keeps
 * what it has sent until the other end confirms it, and repeats on a new route what has not arrived. Voters keep no
 * state, so the new route may lead through another voter.
 */
import type { Clock } from "#lib/clock.ts";
import { type ConnectionFrame, encodeFrame, type PayloadFrame, readFrames } from "./connection-frame.ts";
import { SendWindow, windowBytesMax } from "./send-window.ts";

/** How long both ends wait for a new route. A mobile router restarts within this time. */
export const gapMinutesMax = 5;
/** The overhead counted for each frame, so that the window also limits the number of tiny frames. */
const frameCost = 64;

/** The socket whose bytes the connection carries. */
export interface LocalSocket {
  /** Ends when the socket's peer has finished writing, and throws if the socket breaks. */
  readonly input: AsyncIterable<Uint8Array>;
  /** Resolves when the bytes are written. Writes and `finish` resolve in the order of their calls. */
  write(bytes: Uint8Array): Promise<void>;
  finish(): Promise<void>;
  close(): void;
}

/** An ordered byte stream to the other end, which may break at any time. */
export interface Route {
  readonly input: AsyncIterable<Uint8Array>;
  write(bytes: Uint8Array): Promise<void>;
  /** Closes the route after the written bytes, which ends `input`. */
  close(): void;
}

/** `closed`: this end gave up. `reset`: the other end gave up. `expired`: no new route came in time. */
export type ConnectionEnd = "finished" | "closed" | "reset" | "expired";

interface Unconfirmed {
  readonly frame: PayloadFrame;
  /** Set when the frame is sent on the present route. */
  sent?: { readonly atMs: number; readonly transitBytes: number } | undefined;
}

export class ResumableConnection {
  readonly #socket: LocalSocket;
  readonly #clock: Clock;
  readonly #ended = Promise.withResolvers<ConnectionEnd>();
  #isOver = false;
  #route: Route | undefined;
  #cancelExpiry: (() => void) | undefined;

  readonly #unconfirmed: Unconfirmed[] = [];
  #confirmedCount = 0;
  /** The number of payload frames that are sent or received by the other end; undefined until its `hello`. */
  #sentCount: number | undefined;
  #transitBytes = 0;
  #window = new SendWindow();
  #onSpace: () => void = () => {};
  #hasSentAll = false;

  #receivedCount = 0;
  #writtenCount = 0;
  #unwrittenBytes = 0;
  #hasWrittenAll = false;

  constructor(socket: LocalSocket, clock: Clock) {
    this.#socket = socket;
    this.#clock = clock;
    this.#awaitRoute();
    this.#sendInput().catch(() => this.close());
  }

  get ended(): Promise<ConnectionEnd> {
    return this.#ended.promise;
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** Uses `route` in place of any earlier one. Resolves when the route has ended. */
  async useRoute(route: Route): Promise<void> {
    this.#leaveRoute();
    this.#route = route;
    this.#window = new SendWindow();
    if (this.#isOver) {
      void this.#send({ type: "reset" });
      this.#leaveRoute();
    }
    void this.#send({ type: "hello", count: this.#receivedCount });
    void this.#send({ type: "confirm", count: this.#writtenCount });
    for await (const frame of readFrames(route.input)) if (this.#route === route) this.#receive(frame);
    if (this.#route === route) this.#leaveRoute();
  }

  /** Gives the connection up, and tells the other end if there is a route. */
  close(): void {
    void this.#send({ type: "reset" });
    this.#end("closed");
  }

  async #sendInput(): Promise<void> {
    for await (const chunk of this.#socket.input) {
      for (let start = 0; start < chunk.length;) {
        const bytes = chunk.subarray(start, start + this.#window.frameBytes);
        start += bytes.length;
        await this.#enqueue({ type: "data", bytes });
        if (this.#isOver) return;
      }
    }
    await this.#enqueue({ type: "finish" });
  }

  /** Resolves when the frame has been sent, or the connection is over. */
  async #enqueue(frame: PayloadFrame): Promise<void> {
    const count = this.#confirmedCount + this.#unconfirmed.push({ frame });
    this.#sendPending();
    while ((this.#sentCount ?? 0) < count && !this.#isOver) {
      await new Promise<void>((resolve) => {
        this.#onSpace = resolve;
      });
    }
  }

  #sendPending(): void {
    while (this.#sentCount !== undefined && this.#transitBytes < this.#window.bytes) {
      const entry = this.#unconfirmed[this.#sentCount - this.#confirmedCount];
      if (entry === undefined) break;
      this.#sentCount += 1;
      this.#transitBytes += computeCost(entry.frame);
      entry.sent = { atMs: this.#clock.monotonicMs(), transitBytes: this.#transitBytes };
      void this.#send(entry.frame);
    }
    this.#onSpace();
  }

  /** Ignores a failed write: the route's input ends too, and the frame is repeated on the next route. */
  async #send(frame: ConnectionFrame): Promise<void> {
    await this.#route?.write(encodeFrame(frame)).catch(() => {});
  }

  #receive(frame: ConnectionFrame): void {
    if (frame.type === "reset") this.#end("reset");
    else if (frame.type === "hello") this.#resumeSending(frame.count);
    else if (frame.type === "confirm") this.#dropConfirmed(frame.count);
    else this.#writeToSocket(frame).catch(() => this.close());
  }

  #resumeSending(receivedCount: number): void {
    const arrived = receivedCount - this.#confirmedCount;
    if (arrived < 0 || arrived > this.#unconfirmed.length) {
      this.close();
      return;
    }
    this.#cancelExpiry?.();
    this.#cancelExpiry = undefined;
    this.#sentCount = receivedCount;
    this.#transitBytes = this.#unconfirmed.slice(0, arrived).reduce((sum, { frame }) => sum + computeCost(frame), 0);
    this.#sendPending();
  }

  #dropConfirmed(count: number): void {
    if (this.#sentCount === undefined || count < this.#confirmedCount || count > this.#sentCount) {
      this.close();
      return;
    }
    for (const { frame, sent } of this.#unconfirmed.splice(0, count - this.#confirmedCount)) {
      const cost = computeCost(frame);
      this.#transitBytes -= cost;
      if (sent !== undefined) this.#window.adapt(cost, sent.transitBytes, this.#clock.monotonicMs() - sent.atMs);
      if (frame.type === "finish") this.#hasSentAll = true;
    }
    this.#confirmedCount = count;
    this.#sendPending();
    this.#endIfFinished();
  }

  async #writeToSocket(frame: PayloadFrame): Promise<void> {
    this.#receivedCount += 1;
    this.#unwrittenBytes += computeCost(frame);
    if (this.#unwrittenBytes > 2 * windowBytesMax) throw new RangeError("the other end has exceeded its window");
    await (frame.type === "data" ? this.#socket.write(frame.bytes) : this.#socket.finish());
    this.#writtenCount += 1;
    const confirming = this.#send({ type: "confirm", count: this.#writtenCount });
    if (frame.type === "finish") this.#hasWrittenAll = true;
    this.#endIfFinished();
    await confirming;
    this.#unwrittenBytes -= computeCost(frame);
  }

  #leaveRoute(): void {
    this.#route?.close();
    this.#route = undefined;
    this.#sentCount = undefined;
    for (const entry of this.#unconfirmed) entry.sent = undefined;
    if (!this.#isOver) this.#awaitRoute();
  }

  #awaitRoute(): void {
    this.#cancelExpiry ??= this.#clock.after(gapMinutesMax * 60_000, () => this.#end("expired"));
  }

  #endIfFinished(): void {
    if (this.#hasSentAll && this.#hasWrittenAll) this.#end("finished");
  }

  #end(end: ConnectionEnd): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#cancelExpiry?.();
    this.#leaveRoute();
    this.#socket.close();
    this.#onSpace();
    this.#ended.resolve(end);
  }
}

function computeCost(frame: PayloadFrame): number {
  return frameCost + (frame.type === "data" ? frame.bytes.length : 0);
}
