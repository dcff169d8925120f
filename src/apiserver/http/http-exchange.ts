/** One HTTP request with its response, and the services that answer requests. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { ApiRequest } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import type { ApiServer } from "../api-server.ts";
import type { Dashboard } from "../dashboard/serve-dashboard.ts";
import type { Operations } from "../operations/operations.ts";
import type { StreamServer } from "../streams/stream-server.ts";
import type { ApiDocuments } from "./api-documents.ts";
import type { LargeBodies } from "./request-limits.ts";
import type { RequestTarget } from "./request-target.ts";
import type { ResponseBudgets } from "./send-pieces.ts";

export interface HttpExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly target: RequestTarget;
  /** The HTTP method; HEAD is mapped to GET. */
  readonly method: ApiRequest["method"];
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
  /** Releases the request's slots in the request and list limits while it only waits for another program. */
  readonly stepAside: () => void;
  readonly largeBodies: LargeBodies;
  readonly budgets: ResponseBudgets;
}

export interface HttpServices {
  readonly apiServer: ApiServer;
  readonly documents: ApiDocuments;
  /** The body of `/version`. */
  readonly version: unknown;
  /** Answers the body of a join request; throws `ApiError`. */
  readonly join: (body: unknown) => Promise<unknown>;
  /** Reads the first sign-in data for the laptop that prepared this voter's SD card, if there is any. */
  readonly firstSignIn?: () => Promise<unknown>;
  /** Answers `/bramble/v1/…`: voters, snapshots, encryption keys and certificates. */
  readonly operations: Operations;
  /** Logs, commands, forwarded ports and proxies. */
  readonly streams: StreamServer;
  readonly metrics: MetricRegistry;
  /** Undefined in a build without the dashboard's files. */
  readonly dashboard?: Dashboard;
  /** Whether a Host header names this voter. */
  readonly isOwnHost: (host: string) => boolean;
  readonly clock: Clock;
  readonly log: Logger;
}
