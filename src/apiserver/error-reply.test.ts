import { expect, it } from "vitest";
import { ApiError } from "#api/api-error.ts";
import { silentLogger } from "#lib/logger.ts";
import { NoLeaderError } from "#replication/ports.ts";
import { toErrorStatus } from "./error-reply.ts";

it.each([
  [new NoLeaderError("no leader"), { retryAfterSeconds: 1, isFleetUnavailable: true }],
  [ApiError.serviceUnavailable("the board majority-1 is offline", 1), { retryAfterSeconds: 1 }],
])("a client tells a fleet without a leader from a board that is away: %s", (thrown, details) => {
  const { code, status } = toErrorStatus(thrown, silentLogger);
  const received = ApiError.fromReply(code, JSON.parse(JSON.stringify(status)));
  expect([received.code, received.details]).toEqual([503, details]);
});
