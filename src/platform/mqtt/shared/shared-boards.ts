/** The boards of one voter on a shared broker: those that chose it as their home and are still connected. */
import type { Clock } from "#lib/clock.ts";
import { type BoardLinks, type DownKind, type UpKind, upKinds } from "#protocol/board-link.ts";
import type { BoardStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { BoardTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import { packPayload, unpackPayload } from "../packed-payload.ts";
import { streamKind, telemetryKind } from "../topics.ts";

/** Sends a message to a board, or drops it if it cannot be sent now. */
export type SendDown = (node: string, kind: DownKind | typeof streamKind, payload: Uint8Array) => void;

export class SharedBoards implements BoardLinks, BoardStreamCarrier, BoardTelemetryCarrier {
  readonly connected = new Set<string>();
  readonly #sendDown: SendDown;
  /** The boards that get compressed messages. */
  readonly #packed = new Set<string>();
  /** Boards that were connected when this voter's connection was lost, and have sent nothing since it returned. */
  #unseen = new Set<string>();
  #cancelRecount = () => {};
  readonly #messageHandlers: ((node: string, kind: UpKind, payload: Uint8Array) => void)[] = [];
  readonly #streamHandlers: ((node: string, message: Uint8Array) => void)[] = [];
  readonly #telemetryHandlers: ((node: string, payload: Uint8Array) => void)[] = [];
  readonly #arrivalHandlers: ((node: string) => void)[] = [];
  readonly #presenceHandlers: ((node: string, connected: boolean) => void)[] = [];

  constructor(sendDown: SendDown) {
    this.#sendDown = sendDown;
  }

  send(node: string, kind: DownKind, payload: Uint8Array): void {
    if (!this.connected.has(node)) return;
    this.#sendDown(node, kind, this.#packed.has(node) ? packPayload(kind, payload) : payload);
  }

  setPacking(node: string, isPacking: boolean): void {
    if (isPacking) this.#packed.add(node);
    else this.#packed.delete(node);
  }

  sendStream(node: string, message: Uint8Array): void {
    if (this.connected.has(node)) this.#sendDown(node, streamKind, message);
  }

  onStream(handler: (node: string, message: Uint8Array) => void): void {
    this.#streamHandlers.push(handler);
  }

  onTelemetry(handler: (node: string, payload: Uint8Array) => void): void {
    this.#telemetryHandlers.push(handler);
  }

  /** Nothing to do: a board's last will deletes its announcement, which `notePresence` reports. */
  onWill(): void {}

  onArrival(handler: (node: string) => void): void {
    this.#arrivalHandlers.push(handler);
  }

  onMessage(handler: (node: string, kind: UpKind, payload: Uint8Array) => void): void {
    this.#messageHandlers.push(handler);
  }

  onPresence(handler: (node: string, connected: boolean) => void): void {
    this.#presenceHandlers.push(handler);
  }

  /** Records a board's announcement. `isHere` is true if this voter is the board's home voter. */
  notePresence(node: string, isHere: boolean): void {
    if (isHere) {
      this.#unseen.delete(node);
      // A board announces itself once for each connection. The broker repeats that to a voter that reconnects.
      for (const handler of this.#arrivalHandlers) handler(node);
    }
    if (isHere === this.connected.has(node)) return;
    if (isHere) this.connected.add(node);
    else this.connected.delete(node);
    for (const handler of this.#presenceHandlers) handler(node, isHere);
  }

  handleMessage(node: string, text: string, payload: Uint8Array): void {
    if (text === streamKind && this.connected.has(node)) {
      for (const handler of this.#streamHandlers) handler(node, payload);
    }
    if (text === telemetryKind && this.connected.has(node)) {
      const measured = unpackPayload(text, payload);
      for (const handler of this.#telemetryHandlers) handler(node, measured);
    }
    const kind = upKinds.find((known) => known === text);
    // A newer board may send kinds of messages that this voter does not have.
    if (kind === undefined) return;
    // MQTT keeps no order between topics: a board's hello may arrive before its announcement.
    if (kind === "hello") {
      this.#unseen.delete(node);
      if (!this.connected.has(node)) this.notePresence(node, true);
    }
    if (!this.connected.has(node)) return;
    const message = unpackPayload(kind, payload);
    for (const handler of this.#messageHandlers) handler(node, kind, message);
  }

  /**
   * Call this when this voter's own connection has returned. Boards that send nothing within `returnMs` then count as
   * disconnected.
   */
  recheckPresence(clock: Clock, returnMs: number): void {
    this.#cancelRecount();
    this.#unseen = new Set(this.connected);
    this.#cancelRecount = clock.after(returnMs, () => {
      for (const node of this.#unseen) this.notePresence(node, false);
    });
  }

  close(): void {
    this.#cancelRecount();
  }
}
