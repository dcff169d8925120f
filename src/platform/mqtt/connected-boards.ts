/** The boards that are connected to this broker. Each has one connection; a newer one replaces it. */
import type { Client } from "aedes";
import type { Logger } from "#lib/logger.ts";
import { unsentBytesMax } from "./link-limits.ts";
import { encodePublishPacket } from "./publish-packet.ts";
import { nodeTopic, streamKind } from "./topics.ts";
import { writeAtOnce, writeInPieces } from "./write-in-pieces.ts";

export type PresenceHandler = (node: string, connected: boolean) => void;

export class ConnectedBoards {
  readonly #fleet: string;
  readonly #logger: Logger;
  readonly #clients = new Map<string, Client>();
  readonly #names = new Set<string>();
  readonly #presenceHandlers: PresenceHandler[] = [];
  readonly #arrivalHandlers: ((node: string) => void)[] = [];
  readonly #silentSinceMs = new Map<string, number>();

  constructor(fleet: string, logger: Logger) {
    this.#fleet = fleet;
    this.#logger = logger;
  }

  get names(): ReadonlySet<string> {
    return this.#names;
  }

  /** For each board that was disconnected for not answering, the time since which it was silent. */
  get silentSinceMs(): ReadonlyMap<string, number> {
    return this.#silentSinceMs;
  }

  /** `handler` is called when a board connects or disconnects, but not when it replaces its connection. */
  onPresence(handler: PresenceHandler): void {
    this.#presenceHandlers.push(handler);
  }

  /** `handler` is called for every new connection of a board, also when it replaces an older one. */
  onArrival(handler: (node: string) => void): void {
    this.#arrivalHandlers.push(handler);
  }

  isCurrent(node: string, client: Client): boolean {
    return this.#clients.get(node) === client;
  }

  /** Makes `client` the board's connection, until its socket closes or a newer connection is added. */
  add(node: string, client: Client): void {
    const older = this.#clients.get(node);
    this.#clients.set(node, client);
    this.#names.add(node);
    this.#silentSinceMs.delete(node);
    writeInPieces(client.conn);
    // Use the socket's close event: the broker's event is lost if a connection is replaced while closing.
    client.conn.once("close", () => this.#remove(node, client));
    for (const handler of this.#arrivalHandlers) handler(node);
    if (older === undefined) this.#notifyPresence(node, true);
    else older.close();
    if (client.conn.destroyed) this.#remove(node, client);
  }

  /** Sends a message without queuing it for later. Disconnects a board that has too much unread data. */
  send(node: string, kind: string, payload: Uint8Array): void {
    const client = this.#clients.get(node);
    if (client === undefined) return;
    if (client.conn.writableLength > unsentBytesMax) {
      // Disconnecting is safe: after the board reconnects, its `hello` shows which messages it missed.
      this.#logger.warn("board does not read its messages, disconnecting it", {
        node,
        unsentBytes: client.conn.writableLength,
      });
      client.conn.destroy();
      return;
    }
    // Turns off the pacing of writes for streams, which may carry a 1 GB image. Few boards ever get one.
    if (kind === streamKind) writeAtOnce(client.conn);
    // Bypasses Aedes, which would write the packet in several pieces.
    const packet = encodePublishPacket(nodeTopic(this.#fleet, node, "down", kind), payload);
    // Defer the write: a connection is registered just before its CONNACK, which must be the first packet.
    setImmediate(() => client.conn.writable && client.conn.write(packet));
  }

  /** Disconnects a board whose machine has not answered since `sinceMs`. */
  disconnectSilent(node: string, sinceMs: number): void {
    const client = this.#clients.get(node);
    if (client === undefined) return;
    this.#logger.info("board does not answer, disconnecting it", { node });
    this.#silentSinceMs.set(node, sinceMs);
    client.conn.destroy();
  }

  #remove(node: string, client: Client): void {
    if (!this.isCurrent(node, client)) return;
    this.#clients.delete(node);
    this.#names.delete(node);
    this.#notifyPresence(node, false);
  }

  #notifyPresence(node: string, connected: boolean): void {
    for (const handler of this.#presenceHandlers) handler(node, connected);
  }
}
