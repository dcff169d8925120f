/** Turns a board's failure to open a stream into an `ApiError`. */
import { ApiError } from "#api/api-error.ts";
import { type BoardStream, BoardStreamError, type StreamFailure } from "#protocol/board-stream.ts";
import { nextTurn } from "../next-turn.ts";

const retrySeconds = 1;

export function boardErrorToApi({ reason, message }: Pick<StreamFailure, "reason" | "message">): ApiError {
  switch (reason) {
    case "NotFound":
      return statusError(404, reason, message);
    case "BadRequest":
      return ApiError.badRequest(message);
    case "Unavailable":
      return ApiError.serviceUnavailable(message, retrySeconds);
    case "Internal":
      return ApiError.internal(message);
  }
}

/** Turns a `BoardStreamError` of `open` into an `ApiError`; returns other errors unchanged. */
export function toApiError(thrown: unknown): unknown {
  return thrown instanceof BoardStreamError ? boardErrorToApi(thrown) : thrown;
}

/** Builds an `ApiError` with exactly this code, reason and message. */
export function statusError(code: number, reason: string, message: string): ApiError {
  return ApiError.fromReply(code, { kind: "Status", apiVersion: "v1", status: "Failure", reason, message, code });
}

/**
 * The error that ended the board's data; undefined for an orderly end. Call it when a channel has ended: the stream may
 * continue in the other direction, but a failed stream has ended in both.
 */
export async function findStreamFailure(stream: BoardStream): Promise<string | undefined> {
  const end = await Promise.race([stream.ended, nextTurn()]);
  return end !== undefined && end.type === "failed" ? end.message : undefined;
}
