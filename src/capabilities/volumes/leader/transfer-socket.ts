/** A client's WebSocket for a transfer: its binary messages are data, and its first text message ends that data. */
import type { WebSocket } from "ws";
import { LinkClosedError } from "#apiserver/streams/byte-link.ts";
import { Inbox } from "#apiserver/streams/inbox.ts";
import { BoundedReading } from "#apiserver/streams/websocket/bounded-reading.ts";
import { messageBytes } from "#apiserver/streams/websocket/message-bytes.ts";
import type { Clock } from "#lib/clock.ts";

const unreadBytesMax = 1024 * 1024;
const normalClosure = 1000;

export class TransferSocket {
  readonly inbox: Inbox;
  readonly #socket: WebSocket;
  #closingText: string | undefined;

  constructor(socket: WebSocket, clock: Clock) {
    this.#socket = socket;
    const reading = new BoundedReading(socket, clock, unreadBytesMax);
    this.inbox = new Inbox((_, cost) => reading.recordRead(cost));
    socket.on("message", (data, isBinary) => {
      const bytes = messageBytes(data);
      if (isBinary) return reading.recordReceived(this.inbox.put(bytes));
      this.#closingText ??= new TextDecoder().decode(bytes);
      this.inbox.end();
    });
    socket.on("close", () => this.inbox.end());
    socket.on("error", () => socket.terminate());
  }

  /** Undefined if the data goes on, or the connection has broken before its end. */
  get closingText(): string | undefined {
    return this.#closingText;
  }

  /** Resolves when the message has left. Throws `LinkClosedError`. */
  send(data: string | Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#socket.send(data, (error) =>
        error === undefined || error === null ? resolve() : reject(new LinkClosedError(error.message)),
      );
    });
  }

  end(): void {
    this.#socket.close(normalClosure);
  }
}
