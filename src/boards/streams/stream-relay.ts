/** A stream from another voter to a board that is connected to this one. */
import type { StreamFailure } from "#protocol/board-stream.ts";
import { encodeFrame, type FrameHeader, withStreamId } from "#protocol/board-streams/stream-frame.ts";
import type { FrameSource, StreamLink } from "#protocol/board-streams/stream-link.ts";

/**
 * The maximum number of bytes queued for one side: three flow-control windows plus message overhead. A sender that
 * obeys flow control never reaches it.
 */
const waitingBytesMax = 1024 * 1024;
const messageCost = 256;

export interface RelayOptions {
  readonly node: string;
  readonly voter: string;
  /** The stream's id on the link to the voter that opened it. `boardId` is its id on the link to the board. */
  readonly voterId: number;
  readonly boardId: number;
  readonly toVoter: StreamLink;
  readonly toBoard: StreamLink;
  readonly nowMs: () => number;
}

export class StreamRelay {
  readonly options: RelayOptions;
  readonly #up: Passage;
  readonly #down: Passage;
  #isEnding = false;
  /** The number of the board's next frame, in case this voter must send it. */
  #upSequence = 0;
  #heardMs: number;

  /** Calls `onEnd` once the stream's last frame has been sent to the voter that opened it. */
  constructor(options: RelayOptions, onEnd: () => void) {
    this.options = options;
    this.#up = new Passage(options.toVoter, onEnd);
    this.#down = new Passage(options.toBoard);
    this.#heardMs = options.nowMs();
  }

  /** When the last frame arrived from either side. */
  get heardMs(): number {
    return this.#heardMs;
  }

  /** Relays a frame from the board. Returns false if the board exceeds the buffer limit. */
  relayFromBoard(message: Uint8Array, { sequence, type }: FrameHeader): boolean {
    this.#heardMs = this.options.nowMs();
    this.#upSequence = sequence + 1;
    const forVoter = withStreamId(message, this.options.voterId);
    if (type !== "end") return this.#up.add(forVoter);
    this.#isEnding = true;
    this.#up.addLast(forVoter);
    return true;
  }

  /** Relays a frame from the opening voter. Returns false if that voter exceeds the buffer limit. */
  relayFromVoter(message: Uint8Array): boolean {
    this.#heardMs = this.options.nowMs();
    // Drops the frame: the other voter sent it before it received the end of the stream.
    if (this.#isEnding) return true;
    return this.#down.add(withStreamId(message, this.options.boardId));
  }

  /** Ends the stream on the board's behalf. */
  endForBoard(end: StreamFailure): void {
    const header = { id: this.options.voterId, isFromBoard: true, sequence: this.#upSequence };
    this.#isEnding = true;
    this.#up.addLast(encodeFrame(header, { type: "end", end }));
  }

  /** Drops the frames for a board that has disconnected. */
  clearDown(): void {
    this.#down.clear();
  }
}

class Passage implements FrameSource {
  readonly #link: StreamLink;
  readonly #onLast: () => void;
  readonly #waiting: Uint8Array[] = [];
  #hasLast = false;
  #cost = 0;

  constructor(link: StreamLink, onLast = () => {}) {
    this.#link = link;
    this.#onLast = onLast;
  }

  add(message: Uint8Array): boolean {
    if (this.#cost > waitingBytesMax) return false;
    this.#push(message);
    return true;
  }

  addLast(message: Uint8Array): void {
    if (this.#hasLast) return;
    this.#hasLast = true;
    this.#push(message);
  }

  #push(message: Uint8Array): void {
    this.#waiting.push(message);
    this.#cost += messageCost + message.length;
    this.#link.wake(this);
  }

  clear(): void {
    this.#waiting.length = 0;
    this.#cost = 0;
  }

  nextMessage(): Uint8Array | undefined {
    const message = this.#waiting.shift();
    if (message === undefined) return undefined;
    this.#cost -= messageCost + message.length;
    if (this.#hasLast && this.#waiting.length === 0) this.#onLast();
    return message;
  }
}
