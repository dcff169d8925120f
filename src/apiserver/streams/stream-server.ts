/**
 * Serves streams between clients and boards: logs and proxied requests as HTTP answers, the rest as upgraded
 * connections.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import type { Clock } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { BoardStreams } from "#protocol/board-stream.ts";
import type { ApiServer } from "../api-server.ts";
import type { RequestAttributes } from "../authorization/request-attributes.ts";
import { toErrorStatus } from "../error-reply.ts";
import { admitRequest } from "../http/request-access.ts";
import { createInFlightLimit } from "../http/request-limits.ts";
import type { RequestTarget } from "../http/request-target.ts";
import { describeConnection } from "./connect-options.ts";
import { FleetObjects } from "./fleet-objects.ts";
import { httpLogClient, openWebSocketLog } from "./log/log-clients.ts";
import { openLog } from "./log/serve-log.ts";
import { nameAfterPrefix } from "./plugin-stream.ts";
import { FleetProxy } from "./proxy/fleet-proxy.ts";
import { parseStreamPlace, type StreamPlace } from "./stream-place.ts";
import { type StreamSources, type Upgrade, upgradeProtocol } from "./upgrade.ts";
import { refuseUpgrade } from "./upgrade-answer.ts";
import { adoptBearerProtocol, refuseForeignPage } from "./websocket/accept-websocket.ts";

/** The most upgraded connections of all clients of this voter together. */
const upgradesMax = 256;
const retrySeconds = 5;
/** The idle timeout of streams, as in Kubernetes. TCP keep-alive detects dead clients sooner. */
const idleMsMax = 4 * 60 * 60 * 1000;

export interface StreamServerOptions {
  readonly apiServer: ApiServer;
  readonly boards: BoardStreams;
  readonly clock: Clock;
  readonly log: Logger;
}

interface StreamExchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  /** Aborts when the client is gone. */
  readonly signal: AbortSignal;
}

export class StreamServer {
  readonly #options: StreamServerOptions;
  readonly #sources: StreamSources;
  readonly #proxy: FleetProxy;
  readonly #upgrades = createInFlightLimit(upgradesMax);

  constructor(options: StreamServerOptions) {
    this.#options = options;
    this.#sources = {
      ...options,
      objects: new FleetObjects(options.apiServer),
      onChange(change) {
        for (const plugin of options.apiServer.plugins) plugin.onStreamedChange?.(change);
      },
    };
    const queries = options.apiServer.plugins.flatMap(({ boardQueries = {} }) => Object.entries(boardQueries));
    this.#proxy = new FleetProxy(this.#sources.objects, options.boards, new Map(queries));
  }

  /** Prepares an authorized request, and returns a function that streams the response. Throws `ApiError`. */
  async respond(
    { request, response, signal }: StreamExchange,
    place: StreamPlace,
    identity: Identity,
  ): Promise<() => Promise<void>> {
    const query = queryOf(request);
    switch (place.type) {
      case "log": {
        if (request.method !== "GET") throw ApiError.methodNotAllowed({ group: "", plural: "pods/log" }, "this method");
        const write = await openLog(this.#sources, { ...place, query, signal });
        return () => write(httpLogClient(response));
      }
      case "exec":
      case "attach":
      case "portforward":
        requireStreamMethod(request, place.type);
        throw ApiError.badRequest("Upgrade request required: ask for SPDY/3.1 or websocket");
      case "proxy":
        await this.#admit(request, place, identity, signal);
        return this.#proxy.respond(request, response, place, signal);
    }
  }

  /** Like `respond`, for a plugin's streamed subresource. Returns undefined for any other request. */
  respondForPlugin(exchange: StreamExchange, attributes: RequestAttributes): Promise<() => Promise<void>> | undefined {
    if (attributes.type !== "resource" || attributes.subresource === "") return undefined;
    const { request, response, signal } = exchange;
    const { group, version, resource: plural, subresource, namespace, name, verb } = attributes;
    const streamed = this.#options.apiServer.plugins
      .flatMap(({ streamedSubresources = [] }) => streamedSubresources)
      .filter(({ resource }) => resource.group === group && resource.version === version && resource.plural === plural)
      .find((each) => each.name === subresource);
    if (streamed === undefined || namespace === "") return undefined;
    if (verb !== "get") throw ApiError.methodNotAllowed({ group, plural: `${plural}/${subresource}` }, "this method");
    return streamed
      .open(this.#sources, { namespace, name }, queryOf(request), signal)
      .then((send) => () => send(httpLogClient(response)));
  }

  /** Serves the container logs of a namespace, including deleted pods'. Needs prior authorization. Throws `ApiError`. */
  async serveLogRuns(namespace: string, query: RequestTarget["query"], exchange: StreamExchange) {
    return (await import("./log/serve-log-runs.ts")).serveLogRuns(this.#sources, namespace, query, exchange);
  }

  /** Serves an upgrade request; never rejects. On failure, sends an error and closes the connection. */
  async upgrade(request: IncomingMessage, socket: Socket, head: Buffer): Promise<void> {
    socket.on("error", () => socket.destroy());
    socket.setTimeout(idleMsMax, () => socket.destroy());
    const gone = new AbortController();
    socket.once("close", () => gone.abort(new Error("the client is gone")));
    const leave = this.#upgrades.enter();
    try {
      if (leave === undefined) {
        throw ApiError.tooManyRequests(
          `more than ${upgradesMax} streams at once; close some or try again`,
          retrySeconds,
        );
      }
      const serve = await this.#openUpgrade(request, socket, head, gone.signal);
      await serve().catch((thrown: unknown) => this.#failStream(socket, thrown));
    } catch (thrown) {
      // A client that leaves while its stream opens is not an error of the server.
      if (gone.signal.aborted) return;
      const { code, status } = toErrorStatus(thrown, this.#options.log);
      refuseUpgrade(socket, code, status);
    } finally {
      leave?.();
    }
  }

  async #openUpgrade(request: IncomingMessage, socket: Socket, head: Buffer, signal: AbortSignal) {
    adoptBearerProtocol(request);
    const { access, aggregator } = this.#options.apiServer;
    const { attributes, identity, target, isStillAllowed } = await admitRequest(request, access);
    access.openRequests.add(socket, isStillAllowed);
    const place = parseStreamPlace(attributes, request.url ?? "");
    const protocol = upgradeProtocol(request);
    if (protocol === undefined) throw ApiError.noSuchPath();
    refuseForeignPage(request);
    const upgrade: Upgrade = { request, socket, head, query: queryOf(request), protocol, user: identity.user, signal };
    for (const stream of access.streams) {
      const name = nameAfterPrefix(stream.prefix, target.path);
      if (name !== undefined) return stream.open(this.#sources, name, upgrade);
    }
    if (place === undefined) {
      const aggregated = await aggregator.apis.findByPath(target.path);
      if (aggregated === undefined) throw ApiError.noSuchPath();
      return aggregator.upgrade(aggregated, target.path, upgrade, identity);
    }
    if (place.type !== "proxy") requireStreamMethod(request, place.type);
    await this.#admit(request, place, identity, signal);
    switch (place.type) {
      case "exec":
      case "attach": {
        const { openRemoteCommand } = await import("./remote-command/serve-command.ts");
        return openRemoteCommand(this.#sources, { ...place, type: place.type }, upgrade);
      }
      case "portforward":
        return (await import("./port-forward/serve-port-forward.ts")).openPortForward(this.#sources, place, upgrade);
      case "proxy":
        return this.#proxy.upgrade(upgrade, place);
      case "log":
        return openWebSocketLog(this.#sources, place, upgrade);
    }
  }

  /** Calls the admission webhooks for a connection. Throws `ApiError` if one refuses it. */
  async #admit(request: IncomingMessage, place: StreamPlace, identity: Identity, signal: AbortSignal): Promise<void> {
    const { apiServer } = this.#options;
    const connection = describeConnection(place, queryOf(request));
    if (connection === undefined) return;
    const notes = await apiServer.admitConnection(connection, identity, signal);
    if (Object.keys(notes).length > 0) apiServer.access.audit?.trailOf(request).recordAnnotations(notes);
  }

  /** Logs an unexpected error and closes the socket. Expected errors are reported in the stream's own protocol. */
  #failStream(socket: Socket, thrown: unknown): void {
    this.#options.log.error("a stream failed", { error: thrown instanceof Error ? thrown.stack : String(thrown) });
    socket.destroy();
  }
}

/** Throws `ApiError` (405) unless the method is GET (WebSocket) or POST (SPDY). */
function requireStreamMethod({ method }: IncomingMessage, subresource: string): void {
  if (method === "GET" || method === "POST") return;
  throw ApiError.methodNotAllowed({ group: "", plural: `pods/${subresource}` }, "this method");
}

function queryOf({ url = "" }: IncomingMessage): URLSearchParams {
  const [, ...query] = url.split("?");
  return new URLSearchParams(query.join("?"));
}
