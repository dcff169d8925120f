/** The streams that this voter relays. Each has one id towards the voter that opened it, and another towards the board. */
import { silentMsMax } from "#protocol/board-streams/stream-endpoint.ts";
import { unavailableFailure } from "#protocol/board-streams/stream-failures.ts";
import { encodeFrame, type FrameHeader } from "#protocol/board-streams/stream-frame.ts";
import { type RelayOptions, StreamRelay } from "./stream-relay.ts";

const relaysMax = 128;

export class StreamRelays {
  readonly #byBoardId = new Map<number, StreamRelay>();
  readonly #byVoterId = new Map<string, StreamRelay>();

  get size(): number {
    return this.#byVoterId.size;
  }

  get isFull(): boolean {
    return this.size >= relaysMax;
  }

  /** Starts relaying a stream. `message` is the first frame from the voter that opens it. */
  open(options: RelayOptions, message: Uint8Array): void {
    const older = this.#byVoterId.get(voterKey(options.voter, options.voterId));
    if (older !== undefined) this.#closeAndRemove(older);
    const relay = new StreamRelay(options, () => this.#removeRelay(relay));
    this.#byBoardId.set(options.boardId, relay);
    this.#byVoterId.set(voterKey(options.voter, options.voterId), relay);
    relay.relayFromVoter(message);
  }

  /** Relays a frame from a board. Returns false if the frame belongs to no relayed stream. */
  relayFromBoard(node: string, message: Uint8Array, header: FrameHeader): boolean {
    const relay = this.#byBoardId.get(header.id);
    if (relay?.options.node !== node) return false;
    if (!relay.relayFromBoard(message, header)) this.#failOnOverflow(relay, `board ${node}`);
    else if (header.type === "end") this.#byBoardId.delete(header.id);
    return true;
  }

  relayFromVoter(voter: string, message: Uint8Array, header: FrameHeader): boolean {
    const relay = this.#byVoterId.get(voterKey(voter, header.id));
    if (relay === undefined) return false;
    if (!relay.relayFromVoter(message)) this.#failOnOverflow(relay, `voter ${voter}`);
    else if (header.type === "close") this.#removeRelay(relay);
    return true;
  }

  /** Ends the streams of a board that has disconnected. */
  endStreamsOfBoard(node: string): void {
    for (const relay of this.#byBoardId.values()) {
      if (relay.options.node !== node) continue;
      relay.clearDown();
      this.#byBoardId.delete(relay.options.boardId);
      relay.endForBoard(unavailableFailure(`board ${node} lost its connection`));
    }
  }

  /** Removes streams on which both sides have been silent for too long. */
  tick(nowMs: number): void {
    for (const relay of this.#byVoterId.values())
      if (nowMs - relay.heardMs > 2 * silentMsMax) this.#closeAndRemove(relay);
  }

  #failOnOverflow(relay: StreamRelay, who: string): void {
    const message = `${who} sent more data than the stream allows`;
    this.#closeOnBoard(relay);
    relay.endForBoard({ type: "failed", reason: "Internal", message });
  }

  /** Closes and removes a stream that neither side uses any longer. */
  #closeAndRemove(relay: StreamRelay): void {
    this.#closeOnBoard(relay);
    this.#removeRelay(relay);
  }

  #closeOnBoard(relay: StreamRelay): void {
    relay.clearDown();
    relay.relayFromVoter(
      encodeFrame({ id: relay.options.boardId, isFromBoard: false, sequence: 0 }, { type: "close" }),
    );
    this.#byBoardId.delete(relay.options.boardId);
  }

  #removeRelay(relay: StreamRelay): void {
    const { boardId, voter, voterId } = relay.options;
    this.#byBoardId.delete(boardId);
    if (this.#byVoterId.get(voterKey(voter, voterId)) === relay) this.#byVoterId.delete(voterKey(voter, voterId));
  }
}

function voterKey(voter: string, id: number): string {
  return `${voter}/${id}`;
}
