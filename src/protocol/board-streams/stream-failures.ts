import { BoardStreamError, type StreamEnd, type StreamFailure } from "../board-stream.ts";

/** Turns the end of a stream into an exception. */
export function toStreamError(end: StreamEnd): BoardStreamError {
  return end.type === "failed"
    ? new BoardStreamError(end.reason, end.message)
    : new BoardStreamError("Unavailable", "the stream has ended");
}

/** Builds an `Unavailable` failure from `problem`, with the advice to retry. */
export function unavailableFailure(problem: string): StreamFailure {
  return { type: "failed", reason: "Unavailable", message: `${problem}: try again once the board is Ready` };
}
