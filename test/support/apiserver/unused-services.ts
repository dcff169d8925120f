/** Services that `serveHttp` needs beside the API, for tests and benches that use none of them. */
import { ApiError } from "#api/api-error.ts";
import type { ApiServices } from "#apiserver/http/serve-http.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { BoardStreamError } from "#protocol/board-stream.ts";

export function unusedServices(): Pick<ApiServices, "boardStreams" | "metrics" | "operations" | "telemetry"> {
  return {
    boardStreams: { open: () => Promise.reject(new BoardStreamError("Unavailable", "no board is connected")) },
    metrics: new MetricRegistry(),
    operations: {
      renew: () => Promise.reject(ApiError.noSuchPath()),
      renewAdministrator: () => Promise.reject(ApiError.noSuchPath()),
      share: () => Promise.reject(ApiError.noSuchPath()),
      answer: () => Promise.reject(ApiError.noSuchPath()),
    },
    telemetry: { connections: { connect: () => false }, isOwnHost: () => true },
  };
}
