/** The client of an archive transfer, over a WebSocket: binary messages are the archive, text messages are notes. */
import type { WebSocket } from "ws";
import { LinkClosedError } from "../../../../apiserver/streams/byte-link.ts";
import { Inbox } from "../../../../apiserver/streams/inbox.ts";
import { BoundedReading } from "../../../../apiserver/streams/websocket/bounded-reading.ts";
import { messageBytes } from "../../../../apiserver/streams/websocket/message-bytes.ts";
import type { Clock } from "../../../../lib/clock.ts";
import { jsonAs } from "../../../../lib/parse-json.ts";
import { type NoteOf, type VolumeNote, volumeNoteSchema } from "../../contract/volume-copy.ts";
import type { ArchiveSink, ArchiveSource } from "./archive-ends.ts";

const unreadBytesMax = 1024 * 1024;
const normalClosure = 1000;

export class ArchiveClient {
  readonly #socket: WebSocket;
  readonly #inbox: Inbox;
  #whole: NoteOf<"whole"> | undefined;

  constructor(socket: WebSocket, clock: Clock) {
    this.#socket = socket;
    const reading = new BoundedReading(socket, clock, unreadBytesMax);
    this.#inbox = new Inbox((_, cost) => reading.recordRead(cost));
    socket.on("message", (data, isBinary) => {
      const bytes = messageBytes(data);
      if (isBinary) return reading.recordReceived(this.#inbox.put(bytes));
      const note = jsonAs(volumeNoteSchema, bytes);
      if (note?.type === "whole") this.#whole = note;
      this.#inbox.end();
    });
    socket.on("close", () => this.#inbox.end());
    socket.on("error", () => socket.terminate());
  }

  sendNote(note: VolumeNote): Promise<void> {
    return this.#sendMessage(JSON.stringify(note));
  }

  source(sizeBytes: number): ArchiveSource {
    return {
      sizeBytes,
      chunks: this.#inbox.read(),
      whole: async () => {
        if (this.#whole === undefined) throw new LinkClosedError("the client did not send the whole archive");
        return this.#whole;
      },
      close: () => this.#inbox.discardInput(),
    };
  }

  sink(): ArchiveSink {
    return { write: (bytes) => this.#sendMessage(bytes), finish: (whole) => this.sendNote(whole), close: () => {} };
  }

  end(): void {
    this.#socket.close(normalClosure);
  }

  #sendMessage(data: string | Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#socket.send(data, (error) =>
        error === undefined || error === null ? resolve() : reject(new LinkClosedError(error.message)),
      );
    });
  }
}
