/** A board's connection to the voter, which also carries its measurements and streams. Messages arrive in order, while it is plugged in. */

import type { DownKind, UpKind } from "#protocol/board-link.ts";
import type { BoardStreamCarrier, HomeStreamCarrier } from "#protocol/board-streams/stream-carriers.ts";
import type { BoardTelemetryCarrier } from "#protocol/telemetry/carriers.ts";
import { BoardCable, VoterSocket } from "#test/support/boards/board-cable.ts";
import { Boot } from "./boot.ts";

export class Socket extends VoterSocket implements BoardTelemetryCarrier, BoardStreamCarrier {
  readonly #streamHandlers: ((node: string, message: Uint8Array) => void)[] = [];
  readonly #cables = new Map<string, BoardCable>();
  readonly #telemetryHandlers: ((node: string, payload: Uint8Array) => void)[] = [];

  override plug(cable: BoardCable): void {
    this.#cables.set(cable.node, cable);
    super.plug(cable);
  }

  sendStream(node: string, message: Uint8Array): void {
    const cable = this.#cables.get(node);
    queueMicrotask(() => {
      if (this.connected.has(node) && cable instanceof Cable) cable.deliverStream(message);
    });
  }

  onStream(handler: (node: string, message: Uint8Array) => void): void {
    this.#streamHandlers.push(handler);
  }

  receiveStream(node: string, message: Uint8Array): void {
    if (this.connected.has(node)) for (const handler of this.#streamHandlers) handler(node, message);
  }

  onTelemetry(handler: (node: string, payload: Uint8Array) => void): void {
    this.#telemetryHandlers.push(handler);
  }

  onArrival(handler: (node: string) => void): void {
    this.onPresence((node, isConnected) => isConnected && handler(node));
  }

  onWill(handler: (node: string) => void): void {
    this.onPresence((node, isConnected) => isConnected || handler(node));
  }

  receiveTelemetry(node: string, payload: Uint8Array): void {
    if (this.connected.has(node)) for (const handler of this.#telemetryHandlers) handler(node, payload);
  }
}

export class Cable extends BoardCable implements HomeStreamCarrier {
  readonly #streamHandlers: ((message: Uint8Array) => void)[] = [];
  readonly #boot: Boot;
  #socket: Socket | undefined;

  constructor(boot: Boot) {
    super(boot.machine.name);
    this.#boot = boot;
  }

  override plugInto(socket: Socket): void {
    this.#socket = socket;
    super.plugInto(socket);
  }

  override send(kind: UpKind, payload: Uint8Array): Promise<void> {
    return this.#boot.call(false, () => super.send(kind, payload)).then(() => {});
  }

  override onMessage(handler: (kind: DownKind, payload: Uint8Array) => void): void {
    super.onMessage((kind, payload) => this.#boot.run(() => handler(kind, payload)));
  }

  override onConnection(handler: (connected: boolean) => void): void {
    super.onConnection((isConnected) => this.#boot.run(() => handler(isConnected)));
  }

  sendStream(message: Uint8Array): void {
    if (this.#boot.hasPower) Boot.outside(() => queueMicrotask(() => this.#socket?.receiveStream(this.node, message)));
  }

  onStream(handler: (message: Uint8Array) => void): void {
    this.#streamHandlers.push(handler);
  }

  deliverStream(message: Uint8Array): void {
    for (const handler of this.#streamHandlers) this.#boot.run(() => handler(message));
  }

  sendTelemetry(payload: Uint8Array): number {
    if (this.#boot.hasPower) Boot.outside(() => this.#socket?.receiveTelemetry(this.node, payload));
    return payload.length;
  }
}
