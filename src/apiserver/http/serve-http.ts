/** Serves the API, the dashboard, the public topics and the voter's operations on one HTTPS listener. */
import type { IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { DiscoveredApis } from "../aggregation/discovered-apis.ts";
import type { PrebuiltOpenApi } from "../openapi/openapi-documents.ts";
import { StreamServer } from "../streams/stream-server.ts";
import { isTelemetryPath, type TelemetryService, upgradeToTelemetry } from "../telemetry/serve-telemetry.ts";
import { type BuildInfo, versionDocument } from "../version.ts";
import { createApiDocuments } from "./api-documents.ts";
import type { HttpServices } from "./http-exchange.ts";
import type { HttpListener } from "./http-listener.ts";
import { createRequestHandler } from "./request-handler.ts";

export interface ApiServices
  extends Pick<
    HttpServices,
    "apiServer" | "join" | "firstSignIn" | "operations" | "metrics" | "dashboard" | "clock" | "log"
  > {
  /** Opens streams to the boards. */
  readonly boardStreams: BoardStreams;
  /** The public topics, at `/mqtt`. */
  readonly telemetry: TelemetryService;
  readonly build: BuildInfo;
  readonly prebuiltOpenApi?: PrebuiltOpenApi;
}

export function serveHttp(
  listener: Pick<HttpListener, "serve">,
  { build, boardStreams: boards, telemetry, prebuiltOpenApi, ...services }: ApiServices,
): void {
  const streams = new StreamServer({ ...services, boards });
  const handle = createRequestHandler({
    ...services,
    streams,
    version: versionDocument(build),
    documents: createApiDocuments(
      () => services.apiServer.kinds.all(),
      new DiscoveredApis(services.apiServer.aggregator, services.clock),
      prebuiltOpenApi,
    ),
    isOwnHost: telemetry.isOwnHost,
  });
  const upgrade = (request: IncomingMessage, socket: Socket, head: Buffer) =>
    isTelemetryPath(request.url)
      ? upgradeToTelemetry(telemetry, [request, socket, head], services.log)
      : streams.upgrade(request, socket, head);
  listener.serve({ handle, upgrade });
}
