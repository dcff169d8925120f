import { type BoardLinks, type DownKind, type UpKind, upKinds } from "#protocol/board-link.ts";
import type { BoardStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { BoardTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import type { ControlBroker } from "./control-broker.ts";
import { packPayload, unpackPayload } from "./packed-payload.ts";
import { streamKind, telemetryKind } from "./topics.ts";

/** Sends messages to a voter's boards and receives theirs, on the voter's own broker. */
export class MqttBoardLinks implements BoardLinks, BoardStreamCarrier, BoardTelemetryCarrier {
  readonly #broker: ControlBroker;
  /** The boards that get compressed messages. */
  readonly #packed = new Set<string>();

  constructor(broker: ControlBroker) {
    this.#broker = broker;
  }

  get connected(): ReadonlySet<string> {
    return this.#broker.boards.names;
  }

  get silentSinceMs(): ReadonlyMap<string, number> {
    return this.#broker.boards.silentSinceMs;
  }

  send(node: string, kind: DownKind, payload: Uint8Array): void {
    this.#broker.boards.send(node, kind, this.#packed.has(node) ? packPayload(kind, payload) : payload);
  }

  setPacking(node: string, isPacking: boolean): void {
    if (isPacking) this.#packed.add(node);
    else this.#packed.delete(node);
  }

  sendStream(node: string, message: Uint8Array): void {
    this.#broker.boards.send(node, streamKind, message);
  }

  onStream(handler: (node: string, message: Uint8Array) => void): void {
    this.#broker.onBoardMessage((node, kind, payload) => {
      if (kind === streamKind) handler(node, payload);
    });
  }

  onTelemetry(handler: (node: string, payload: Uint8Array) => void): void {
    this.#broker.onBoardMessage((node, kind, payload) => {
      if (kind === telemetryKind) handler(node, unpackPayload(kind, payload));
    });
  }

  onWill(handler: (node: string) => void): void {
    this.#broker.onBoardWill(handler);
  }

  onArrival(handler: (node: string) => void): void {
    this.#broker.boards.onArrival(handler);
  }

  onMessage(handler: (node: string, kind: UpKind, payload: Uint8Array) => void): void {
    this.#broker.onBoardMessage((node, text, payload) => {
      const kind = upKinds.find((known) => known === text);
      // A newer board may send kinds of messages that this voter does not have.
      if (kind !== undefined) handler(node, kind, unpackPayload(kind, payload));
    });
  }

  onPresence(handler: (node: string, connected: boolean) => void): void {
    this.#broker.boards.onPresence(handler);
  }
}
