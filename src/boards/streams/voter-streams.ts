/**
 * The voter's end of streams. Opens streams to any board, through another voter if the board is connected there, and
 * relays streams of other voters to the boards connected here.
 */
import type { Clock } from "#lib/clock.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { Random } from "#lib/random.ts";
import { type BoardStream, BoardStreamError, type BoardStreams, type StreamRequest } from "#protocol/board-stream.ts";
import type { BoardStreamCarrier, VoterStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import { StreamEndpoint } from "#protocol/board-streams/stream-endpoint.ts";
import { toStreamError, unavailableFailure } from "#protocol/board-streams/stream-failures.ts";
import { decodeFrame, encodeFrame, type FrameHeader, type StreamFrame } from "#protocol/board-streams/stream-frame.ts";
import type { StreamLink } from "#protocol/board-streams/stream-link.ts";
import { StreamLinks } from "./stream-links.ts";
import { StreamRelays } from "./stream-relays.ts";

/** The maximum number of streams that this voter opens. Each may buffer 256 KiB of unread data per channel. */
const streamsMax = 128;
const tickMs = 1_000;

export interface VoterStreamsOptions {
  readonly boards: BoardStreamCarrier;
  readonly voters: VoterStreamCarrier;
  readonly clock: Clock;
  readonly random: Random;
  readonly metrics: MetricRegistry;
}

/** A stream that this voter has opened, and its route to the board. */
interface OwnStream {
  readonly endpoint: StreamEndpoint;
  readonly node: string;
  /** The link that carries the stream; undefined until the board's voter is known. */
  link: StreamLink | undefined;
  /** The voter that relays it; undefined if the board is connected here. */
  voter: string | undefined;
  /** The voters that were asked for the board and have not answered yet. */
  readonly asked: Set<string>;
}

export class VoterStreams implements BoardStreams {
  readonly #options: VoterStreamsOptions;
  readonly #own = new Map<number, OwnStream>();
  readonly #relays = new StreamRelays();
  readonly #toBoards: StreamLinks;
  readonly #toVoters: StreamLinks;
  /** The last stream id. It starts at a random number, because streams of this voter's previous process may still exist. */
  #lastId: number;
  #cancelTick: (() => void) | undefined;

  constructor(options: VoterStreamsOptions) {
    const { boards, voters, clock, random } = options;
    const nowMs = () => clock.monotonicMs();
    this.#options = options;
    this.#toBoards = new StreamLinks({ send: (node, message) => boards.sendStream(node, message), nowMs });
    this.#toVoters = new StreamLinks({ send: (voter, message) => voters.send(voter, message), nowMs });
    this.#lastId = random.below(2 ** 32);
    boards.onStream((node, message) => this.#onBoardMessage(node, message));
    boards.onArrival((node) => this.#endStreamsOf(node));
    boards.onPresence((node, connected) => {
      if (!connected) this.#endStreamsOf(node);
    });
    voters.onMessage((from, message) => this.#onVoterMessage(from, message));
    this.#registerMetrics(options.metrics);
  }

  /** The number of streams that this voter has opened or relays. */
  get size(): number {
    return this.#own.size + this.#relays.size;
  }

  async open(node: string, request: StreamRequest, signal: AbortSignal): Promise<BoardStream> {
    signal.throwIfAborted();
    if (this.#own.size >= streamsMax) {
      const message = `${streamsMax} streams of this voter are open already: end some of them, or ask another voter`;
      throw new BoardStreamError("Unavailable", message);
    }
    const endpoint = this.#createStream(node, request);
    const giveUp = () => endpoint.close();
    signal.addEventListener("abort", giveUp, { once: true });
    void endpoint.ended.then(() => signal.removeEventListener("abort", giveUp));
    const end = await endpoint.opened;
    signal.throwIfAborted();
    if (end !== undefined) throw toStreamError(end);
    return endpoint;
  }

  /** Ends this voter's own streams. Relayed streams end when the other side notices the silence. */
  close(): void {
    for (const { endpoint } of this.#own.values()) endpoint.drop(unavailableFailure("this voter is stopping"));
    this.#cancelTick?.();
  }

  #createStream(node: string, request: StreamRequest): StreamEndpoint {
    const { clock, boards, voters } = this.#options;
    const id = this.#newId();
    const isHere = boards.connected.has(node);
    const own: OwnStream = {
      node,
      link: isHere ? this.#toBoards.linkTo(node) : undefined,
      voter: undefined,
      asked: new Set(isHere ? [] : voters.others),
      endpoint: new StreamEndpoint({
        id,
        open: { node, request },
        peer: `board ${node}`,
        nowMs: () => clock.monotonicMs(),
        onReady: () => this.#send(own),
        onOver: () => this.#own.delete(id),
      }),
    };
    this.#own.set(id, own);
    this.#scheduleTick();
    this.#send(own);
    if (!isHere && own.asked.size === 0) this.#failAsNotConnected(own);
    return own.endpoint;
  }

  /** Sends to the board, or, while it is being searched for, to all voters that may have it. */
  #send({ endpoint, link, asked }: OwnStream): void {
    if (link !== undefined) {
      link.wake(endpoint);
      return;
    }
    for (let message = endpoint.nextMessage(); message !== undefined; message = endpoint.nextMessage()) {
      for (const voter of asked) this.#toVoters.linkTo(voter).send(message);
    }
  }

  #failAsNotConnected({ endpoint, node }: OwnStream): void {
    endpoint.drop(unavailableFailure(`board ${node} is not connected to the fleet`));
  }

  #onBoardMessage(node: string, message: Uint8Array): void {
    const { frame, header } = this.#toBoards.read(node, message) ?? {};
    if (frame === undefined || header?.isFromBoard !== true) return;
    const own = this.#own.get(header.id);
    if (own?.node === node && own.voter === undefined) own.endpoint.receive(frame);
    else if (!this.#relays.relayFromBoard(node, frame, header) && header.type !== "end") {
      this.#toBoards.linkTo(node).send(encodeCloseFrame(header.id));
    }
  }

  #onVoterMessage(from: string, message: Uint8Array): void {
    const { frame, header } = this.#toVoters.read(from, message) ?? {};
    if (frame === undefined || header === undefined) return;
    if (header.isFromBoard) this.#receiveRelayedFrame(from, frame, header);
    else if (header.type === "open") this.#openRelay(from, frame, header);
    else if (!this.#relays.relayFromVoter(from, frame, header) && header.type !== "close") {
      this.#replyForBoard(from, header.id, {
        type: "end",
        end: unavailableFailure("the board has moved to another voter"),
      });
    }
  }

  /** Sends a voter a reply on the board's behalf, for a stream that does not exist here. */
  #replyForBoard(voter: string, id: number, frame: StreamFrame): void {
    this.#toVoters.linkTo(voter).send(encodeFrame({ id, isFromBoard: true, sequence: 0 }, frame));
  }

  /** Handles a frame that another voter relays from a board, or sends on the board's behalf. */
  #receiveRelayedFrame(voter: string, frame: Uint8Array, { id, type }: FrameHeader): void {
    const own = this.#own.get(id);
    if (own === undefined || (own.voter !== voter && !own.asked.has(voter))) {
      if (type === "end" || type === "absent") return;
      this.#toVoters.linkTo(voter).send(encodeCloseFrame(id));
    } else if (type === "absent") {
      own.asked.delete(voter);
      if (own.asked.size === 0) this.#failAsNotConnected(own);
    } else {
      own.voter = voter;
      own.link = this.#toVoters.linkTo(voter);
      own.asked.clear();
      own.endpoint.receive(frame);
      this.#send(own);
    }
  }

  #openRelay(from: string, message: Uint8Array, { id }: FrameHeader): void {
    const { boards, clock } = this.#options;
    const open = decodeFrame(message);
    const node = open?.type === "open" ? open.node : "";
    if (!boards.connected.has(node)) {
      this.#replyForBoard(from, id, { type: "absent" });
      return;
    }
    if (this.#relays.isFull) {
      const end = unavailableFailure(
        `too many streams to boards pass through the voter that board ${node} is connected to`,
      );
      this.#replyForBoard(from, id, { type: "end", end });
      return;
    }
    const ids = { voterId: id, boardId: this.#newId() };
    const links = { toVoter: this.#toVoters.linkTo(from), toBoard: this.#toBoards.linkTo(node) };
    this.#relays.open({ node, voter: from, ...ids, ...links, nowMs: () => clock.monotonicMs() }, message);
    this.#scheduleTick();
  }

  #endStreamsOf(node: string): void {
    this.#toBoards.forget(node);
    this.#relays.endStreamsOfBoard(node);
    for (const { endpoint, node: its, voter } of this.#own.values()) {
      if (its === node && voter === undefined) endpoint.drop(unavailableFailure(`board ${node} lost its connection`));
    }
  }

  #registerMetrics(metrics: MetricRegistry): void {
    const open = "Streams to boards that are open: this voter's own, and those of others that pass through it.";
    metrics.collect("bramble_streams_open", open, () => this.#own.size, { part: "own" });
    metrics.collect("bramble_streams_open", open, () => this.#relays.size, { part: "relayed" });
    const moved = "Bytes of streams to and from boards and other voters.";
    const ways = [this.#toBoards, this.#toVoters];
    const sum = (count: (links: StreamLinks) => number) => ways.map(count).reduce((total, each) => total + each, 0);
    const received = () => sum(({ bytesReceived }) => bytesReceived);
    const sent = () => sum(({ bytesSent }) => bytesSent);
    metrics.collect("bramble_stream_bytes_total", moved, received, { direction: "up" });
    metrics.collect("bramble_stream_bytes_total", moved, sent, { direction: "down" });
  }

  #newId(): number {
    this.#lastId = (this.#lastId + 1) >>> 0;
    return this.#lastId;
  }

  #scheduleTick(): void {
    this.#cancelTick ??= this.#options.clock.after(tickMs, () => {
      this.#cancelTick = undefined;
      this.#toBoards.tick();
      this.#toVoters.tick();
      for (const { endpoint } of this.#own.values()) endpoint.tick();
      this.#relays.tick(this.#options.clock.monotonicMs());
      if (this.size > 0) this.#scheduleTick();
    });
  }
}

function encodeCloseFrame(id: number): Uint8Array {
  return encodeFrame({ id, isFromBoard: false, sequence: 0 }, { type: "close" });
}
