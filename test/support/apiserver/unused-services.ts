/** Services that `serveHttp` needs beside the API, for tests and benches that use none of them. */
import { ApiError } from "#api/api-error.ts";
import type { ApiServices } from "#apiserver/http/serve-http.ts";
import { MetricRegistry } from "#lib/metrics.ts";
import { BoardStreamError } from "#protocol/board-stream.ts";
import { certificatesPath } from "#protocol/certificates-exchange.ts";
import { boardListPath } from "#protocol/telemetry/board-list.ts";

/** Commands and pages do without these lists if they are refused. */
const refusedPaths: readonly string[] = [boardListPath, certificatesPath];
const refusal = ApiError.forbidden({ group: "", plural: "" }, "", "this voter keeps no such list");

export function unusedServices(): Pick<ApiServices, "boardStreams" | "metrics" | "operations" | "telemetry"> {
  return {
    boardStreams: { open: () => Promise.reject(new BoardStreamError("Unavailable", "no board is connected")) },
    metrics: new MetricRegistry(),
    operations: {
      renew: () => Promise.reject(ApiError.noSuchPath()),
      renewAdministrator: () => Promise.reject(ApiError.noSuchPath()),
      share: () => Promise.reject(ApiError.noSuchPath()),
      answer: ({ path }) => Promise.reject(refusedPaths.includes(path) ? refusal : ApiError.noSuchPath()),
    },
    telemetry: { connections: { connect: () => false }, isOwnHost: () => true },
  };
}
