/** Converts thrown errors to `Status` replies. */
import { ApiError } from "#api/api-error.ts";
import type { ApiStatus } from "#api/meta/status.ts";
import { messageOf } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { DiskFullError, NoLeaderError, NoMajorityError, OutcomeUnknownError } from "#replication/ports.ts";
import { RevisionUnavailableError, SlowWatcherError } from "#store/types.ts";
import { DeadlineError } from "./storage/with-deadline.ts";

export interface Refusal {
  readonly code: number;
  readonly status: ApiStatus;
}

const noLeaderRetrySeconds = 1;

/** Converts a thrown error to an HTTP code and a `Status`. Unexpected errors are logged and answered with 500. */
export function toErrorStatus(thrown: unknown, log: Logger): Refusal {
  const refusal = asApiError(thrown, log);
  const error = isFleetUnavailable(thrown) ? refusal.withDetails({ isFleetUnavailable: true }) : refusal;
  return { code: error.code, status: error.toStatus() };
}

function isFleetUnavailable(thrown: unknown): boolean {
  if (thrown instanceof OutcomeUnknownError) return thrown.cause instanceof NoMajorityError;
  return thrown instanceof NoMajorityError || thrown instanceof NoLeaderError || thrown instanceof DeadlineError;
}

function asApiError(thrown: unknown, log: Logger): ApiError {
  if (thrown instanceof ApiError) return thrown;
  // Send no Retry-After header: kubectl would retry ten times before it shows the message.
  if (thrown instanceof NoMajorityError) return ApiError.serviceUnavailable(thrown.message);
  if (thrown instanceof NoLeaderError) {
    return ApiError.serviceUnavailable("the fleet has no leader at the moment; try again", noLeaderRetrySeconds);
  }
  // Send no Retry-After header, because a person must free space first.
  if (thrown instanceof DiskFullError) return ApiError.serviceUnavailable(thrown.message);
  // No Retry-After, because clients would retry automatically although the change may have happened.
  if (thrown instanceof OutcomeUnknownError) {
    if (thrown.cause instanceof NoMajorityError)
      return ApiError.timeout(`${thrown.cause.message}. The change may still take effect: check before trying again`);
    return ApiError.timeout("the change may have taken effect; read the object to see whether it changed, then retry");
  }
  if (thrown instanceof DeadlineError)
    return ApiError.timeout(`${thrown.message}; read the object to see whether it changed, then retry`);
  if (thrown instanceof RevisionUnavailableError || thrown instanceof SlowWatcherError) {
    return ApiError.expired(thrown.message);
  }
  log.error("request failed", { error: thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown) });
  return ApiError.internal(messageOf(thrown));
}
