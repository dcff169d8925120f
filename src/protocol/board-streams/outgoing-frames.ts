/** The frames that one end of a stream has yet to send, in their order. */
import type { StreamChannel } from "../board-stream.ts";
import { SendChannel } from "./send-channel.ts";
import type { StreamFrame } from "./stream-frame.ts";

export class OutgoingFrames {
  readonly channels = [new SendChannel(0), new SendChannel(1), new SendChannel(2)] as const;
  readonly #controlFrames: StreamFrame[] = [];
  /** The last frame, sent at once or after all written data. */
  #last: { readonly frame: StreamFrame; readonly isUrgent: boolean } | undefined;
  #turn = 0;

  /** Whether the last frame is set, so that no more frames can be added. */
  get isEnding(): boolean {
    return this.#last !== undefined;
  }

  get hasControlFrames(): boolean {
    return this.#controlFrames.length > 0;
  }

  isLast(frame: StreamFrame): boolean {
    return frame === this.#last?.frame;
  }

  send(frame: StreamFrame): void {
    // Only a terminal's newest size counts.
    const older = frame.type === "resize" ? this.#controlFrames.findIndex(({ type }) => type === "resize") : -1;
    if (older >= 0) this.#controlFrames.splice(older, 1);
    this.#controlFrames.push(frame);
  }

  sendLast(frame: StreamFrame, isUrgent: boolean): void {
    if (!this.#last?.isUrgent) this.#last = { frame, isUrgent };
  }

  /** Returns the next frame: control frames first, then credit from `nextGrant`, then data, then the last frame. */
  next(nextGrant: () => StreamFrame | undefined): StreamFrame | undefined {
    if (this.#last?.isUrgent) return this.#last.frame;
    const frame = this.#controlFrames.shift() ?? nextGrant() ?? this.#nextData();
    if (frame !== undefined || this.#last === undefined) return frame;
    return this.channels.every(({ isEmpty }) => isEmpty) ? this.#last.frame : undefined;
  }

  abandon(reason: Error): void {
    for (const channel of this.channels) channel.abandon(reason);
  }

  #nextData(): StreamFrame | undefined {
    this.#turn += 1;
    for (const channel of streamChannels) {
      const frame = this.channels[(this.#turn + channel) % streamChannels.length]?.next();
      if (frame !== undefined) return frame;
    }
    return undefined;
  }
}

export const streamChannels = [0, 1, 2] as const satisfies readonly StreamChannel[];
