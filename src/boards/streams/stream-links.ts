/** A voter's links to its boards or to the other voters. Each is created on first use. */
import { type FrameHeader, readHeader } from "#protocol/board-streams/stream-frame.ts";
import { StreamLink } from "#protocol/board-streams/stream-link.ts";

export interface StreamLinksOptions {
  /** Sends the message at once or drops it. */
  readonly send: (name: string, message: Uint8Array) => void;
  readonly nowMs: () => number;
}

export class StreamLinks {
  readonly #options: StreamLinksOptions;
  readonly #links = new Map<string, StreamLink>();
  bytesSent = 0;
  bytesReceived = 0;

  constructor(options: StreamLinksOptions) {
    this.#options = options;
  }

  linkTo(name: string): StreamLink {
    const known = this.#links.get(name);
    if (known !== undefined) return known;
    const { send, nowMs } = this.#options;
    const counted = (message: Uint8Array) => {
      this.bytesSent += message.length;
      send(name, message);
    };
    const link = new StreamLink({ send: counted, nowMs });
    this.#links.set(name, link);
    return link;
  }

  /** Parses a message from `name`; undefined if it contains no valid frame. */
  read(name: string, message: Uint8Array): { readonly frame: Uint8Array; readonly header: FrameHeader } | undefined {
    this.bytesReceived += message.length;
    const frame = this.linkTo(name).receive(message);
    const header = frame === undefined ? undefined : readHeader(frame);
    return frame === undefined || header === undefined ? undefined : { frame, header };
  }

  /** Discards the link to `name`, which ends all its streams. */
  forget(name: string): void {
    this.#links.delete(name);
  }

  tick(): void {
    for (const link of this.#links.values()) link.tick();
  }
}
