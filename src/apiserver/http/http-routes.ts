/**
 * The table of paths that the HTTPS listener serves, each with its access, its limit and its handler. The first route
 * that matches a request serves it.
 */

import { ApiError } from "#api/api-error.ts";
import type { MetricRegistry } from "#lib/metrics.ts";
import { metricsContentType } from "#lib/metrics.ts";
import { renewAdministratorPath } from "#protocol/certificates-exchange.ts";
import { redeemPath } from "#protocol/dashboard-sign-in.ts";
import { firstSignInPath } from "#protocol/first-sign-in.ts";
import { joinPath } from "#protocol/join-exchange.ts";
import { namespaceOfLogRuns } from "#protocol/log-runs.ts";
import { parseSharePath } from "#protocol/namespace-share.ts";
import { renewPath } from "#protocol/operations-exchange.ts";
import {
  type Dashboard,
  dashboardReply,
  isDashboardPath,
  redirectToDashboard,
  wantsPage,
} from "../dashboard/serve-dashboard.ts";
import { parseStreamPlace } from "../streams/stream-place.ts";
import type { HttpExchange, HttpServices } from "./http-exchange.ts";
import { issuerPaths, issuerReply } from "./issuer-endpoints.ts";
import { readBody } from "./read-body.ts";
import type { Callers } from "./request-access.ts";
import { apiReply, type HttpReply, textReply } from "./send-reply.ts";
import { serveApi } from "./serve-api.ts";
import { renewCertificate, serveOperations, serveShare } from "./serve-operations.ts";

/** A route's result: a reply to send, a function that streams the reply, or undefined if it was already sent. */
export type Answer = HttpReply | (() => Promise<void>) | undefined;

export interface Route<Access extends keyof Callers = keyof Callers> {
  match(exchange: HttpExchange): boolean;
  /** The authentication that the route needs; it also determines what the audit log records. */
  readonly access: Access;
  /** The concurrency limit that applies. `joins` is a small separate one; with `none`, a busy server still answers. */
  readonly limit: "joins" | "none" | "requests";
  /** Handles the request. Throws `ApiError`, or the API server's errors. */
  serve(exchange: HttpExchange, caller: Callers[Access]): Answer | Promise<Answer>;
}
type SomeRoute = { [Access in keyof Callers]: Route<Access> }[keyof Callers];

const healthPaths = ["/healthz", "/livez", "/readyz"].flatMap((path) => [path, `${path}/ping`]);
const operationsPrefix = "/bramble/v1/";
/** The size limit of a join request, which holds a certificate request and a few names. */
const joinBytesMax = 16 * 1024;

export function httpRoutes(services: HttpServices): readonly Route[] {
  const { apiServer, dashboard, join, metrics, operations, streams, version } = services;
  const filteredPaths = apiServer.plugins.flatMap((plugin) => Object.keys(plugin.filteredRoutes ?? {}));
  const routes: readonly SomeRoute[] = [
    {
      match: matchPaths(joinPath),
      access: "anybody",
      limit: "joins",
      async serve({ request, method }) {
        if (method !== "POST") throw ApiError.noSuchPath();
        return apiReply(200, await join(await readBody(request, joinBytesMax)));
      },
    },
    {
      match: ({ method, target }) => method === "GET" && target.path === firstSignInPath,
      access: "anybody",
      limit: "joins",
      async serve() {
        const answer = await services.firstSignIn?.();
        if (answer === undefined) throw ApiError.noSuchPath();
        return apiReply(200, answer);
      },
    },
    {
      // Health checks have no limit, because a supervisor kills this process if they go unanswered.
      match: matchPaths(...healthPaths),
      access: "anybody",
      limit: "none",
      serve: getOnly(() => textReply(200, "ok")),
    },
    {
      match: matchPaths("/version"),
      access: "anybody",
      limit: "none",
      serve: getOnly(() => apiReply(200, version)),
    },
    ...(dashboard === undefined ? [] : dashboardRoutes(dashboard, services)),
    {
      match: ({ method, target }) => method === "POST" && [renewPath, renewAdministratorPath].includes(target.path),
      access: "anybody",
      limit: "requests",
      serve: (exchange) => renewCertificate(exchange, operations),
    },
    {
      match: ({ method, target }) => method === "GET" && namespaceOfLogRuns(target.path) !== undefined,
      access: "authorized",
      limit: "requests",
      serve: (exchange) =>
        streams.serveLogRuns(namespaceOfLogRuns(exchange.target.path) ?? "", exchange.target.query, exchange),
    },
    {
      match: ({ target }) => parseSharePath(target.path) !== undefined,
      access: "authorized",
      limit: "requests",
      serve: (exchange, { identity }) => serveShare(exchange, identity, operations),
    },
    {
      match: ({ method, target }) => method === "GET" && filteredPaths.includes(target.path),
      access: "signedIn",
      limit: "requests",
      async serve({ method, target: { path, query }, signal }, identity) {
        const { status, body } = await apiServer.request({ method, path, query }, identity, { signal });
        return apiReply(status, body);
      },
    },
    {
      match: ({ target }) => target.path.startsWith(operationsPrefix),
      access: "boardOrAdministrator",
      limit: "requests",
      serve: (exchange, caller) => serveOperations(exchange, caller, operations),
    },
    {
      match: ({ method, target }) => method === "GET" && issuerPaths.includes(target.path),
      access: "authorized",
      limit: "requests",
      serve: ({ request, target }) => issuerReply(request, target.path, apiServer.access.keys),
    },
    {
      match: ({ method, target }) => method === "GET" && target.path === "/metrics",
      access: "authorized",
      limit: "requests",
      serve: () => metricsReply(metrics),
    },
    {
      match: () => true,
      access: "authorized",
      limit: "requests",
      async serve(exchange, { identity, attributes }) {
        const place = parseStreamPlace(attributes, exchange.request.url ?? "");
        if (place !== undefined) return streams.respond(exchange, place, identity);
        const streamed = streams.respondForPlugin(exchange, attributes);
        if (streamed !== undefined) return streamed;
        const { aggregator } = apiServer;
        const { path, sentPath = path } = exchange.target;
        const aggregated = await aggregator.apis.findByPath(path);
        if (aggregated === undefined) return serveApi(exchange, identity, services);
        exchange.stepAside();
        return aggregator.respond(aggregated, sentPath, exchange, identity);
      },
    },
  ];
  return routes;
}

function dashboardRoutes(dashboard: Dashboard, services: HttpServices): readonly Route<"anybody">[] {
  return [
    {
      match: ({ method, target }) => method === "POST" && target.path === redeemPath,
      access: "anybody",
      limit: "joins",
      async serve({ request }) {
        const { redeemLink } = await import("../dashboard/redeem-link.ts");
        return apiReply(200, await redeemLink(services, await readBody(request, joinBytesMax)));
      },
    },
    {
      match: ({ method, target, request }) => method === "GET" && wantsPage(target.path, request.headers),
      access: "anybody",
      limit: "requests",
      serve: redirectToDashboard,
    },
    {
      match: ({ method, target }) => method === "GET" && isDashboardPath(target.path),
      access: "anybody",
      limit: "requests",
      serve: ({ target, request }) => dashboardReply(target.path, request.headers, dashboard),
    },
  ];
}

function matchPaths(...paths: readonly string[]): Route["match"] {
  return ({ target }) => paths.includes(target.path);
}

function getOnly(reply: () => HttpReply): (exchange: HttpExchange) => HttpReply {
  return ({ method }) => {
    if (method !== "GET") throw ApiError.noSuchPath();
    return reply();
  };
}

/** This voter's metrics, in Prometheus' format. */
async function metricsReply(registry: MetricRegistry): Promise<HttpReply> {
  return { status: 200, contentType: metricsContentType, body: Buffer.from(await registry.render()) };
}
