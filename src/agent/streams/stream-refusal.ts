import type { StreamFailure } from "#protocol/board-stream.ts";

/** Refuses or ends a stream with a reason that the client sees. */
export class StreamRefusal extends Error {
  override readonly name = "StreamRefusal";
  readonly reason: StreamFailure["reason"];
  constructor(reason: StreamFailure["reason"], message: string) {
    super(message);
    this.reason = reason;
  }
}
