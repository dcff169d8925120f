/** The watch behind `--watch`. */
import { ApiError } from "#api/api-error.ts";
import type { ApiRequest, ApiWatchEvent } from "#api/exchange.ts";
import { UsageError } from "#lib/errors.ts";
import type { ObjectSession } from "./object-session.ts";

/** Yields each change until the user interrupts the command. Throws if the watch ends before that. */
export async function* watchUntilInterrupted(
  { api, io }: ObjectSession,
  request: ApiRequest,
): AsyncGenerator<ApiWatchEvent> {
  for await (const event of api.watch(request, io.signal)) {
    if (event.type === "ERROR") throw ApiError.fromReply(500, event.object);
    if (event.type !== "BOOKMARK") yield event;
  }
  if (!io.signal.aborted)
    throw new UsageError(
      "the connection to the voter has ended, so later changes are not shown: run the command again",
    );
}
