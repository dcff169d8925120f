/** Serves the `proxy` subresource of pods, Services and nodes. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { BoardStreams } from "#protocol/board-stream.ts";
import { sendReply } from "../../http/send-reply.ts";
import { statusError } from "../board-refusal.ts";
import type { FleetObjects } from "../fleet-objects.ts";
import type { StreamPlace } from "../stream-place.ts";
import type { Upgrade } from "../upgrade.ts";
import { type Backend, podBackend, portOfPod } from "./backend.ts";
import { type BoardQuery, serveNodeProxy } from "./node-proxy.ts";
import { parseProxyName } from "./proxy-name.ts";
import { proxyUpgrade } from "./proxy-upgrade.ts";
import { openBackendRequest, type ProxiedRequest, proxyRequest } from "./serve-proxy.ts";
import { serviceBackend } from "./service-backend.ts";

type ProxyPlace = Extract<StreamPlace, { type: "proxy" }>;

export class FleetProxy {
  readonly #objects: FleetObjects;
  readonly #boards: BoardStreams;
  readonly #queries: ReadonlyMap<string, BoardQuery>;
  #turns = 0;

  constructor(objects: FleetObjects, boards: BoardStreams, queries: ReadonlyMap<string, BoardQuery>) {
    this.#objects = objects;
    this.#boards = boards;
    this.#queries = queries;
  }

  /** Proxies a request. Resolves when the response begins, with a function that streams it. Throws `ApiError`. */
  async respond(
    request: IncomingMessage,
    response: ServerResponse,
    place: ProxyPlace,
    signal: AbortSignal,
  ): Promise<() => Promise<void>> {
    const { to, name, prefix, rest } = place;
    if (to === "nodes") {
      const reply = await serveNodeProxy(
        { objects: this.#objects, boards: this.#boards, queries: this.#queries },
        name,
        request.method,
        rest,
        signal,
      );
      return () => sendReply(request, response, reply);
    }
    // Redirect to the path with a final slash, or the relative links in the backend's pages would break.
    if (rest === "" && (request.method === "GET" || request.method === "HEAD")) {
      return async () => void response.writeHead(301, { location: `${prefix}/${queryString(request)}` }).end();
    }
    const backend = await this.#findBackend(place, signal);
    const proxied = proxiedRequest(request, place, signal);
    return proxyRequest(await openBackendRequest(this.#boards, backend, proxied), backend, proxied, response);
  }

  /** Proxies an upgrade. Returns a function that serves the connection until it ends. Throws `ApiError`. */
  async upgrade(upgrade: Upgrade, place: ProxyPlace): Promise<() => Promise<void>> {
    const { request, signal } = upgrade;
    if (place.to === "nodes")
      throw statusError(501, "NotImplemented", "boards serve no HTTP: proxy to a pod of the node");
    const backend = await this.#findBackend(place, signal);
    const proxied = proxiedRequest(request, place, signal);
    const outgoing = await openBackendRequest(this.#boards, backend, proxied, request.headers.upgrade);
    return proxyUpgrade(outgoing, backend, place.prefix, upgrade);
  }

  async #findBackend({ to, namespace, name: text }: ProxyPlace, signal: AbortSignal): Promise<Backend> {
    const asked = parseProxyName(text);
    if (to === "services") {
      this.#turns += 1;
      return serviceBackend(this.#objects, namespace, asked, this.#turns, signal);
    }
    const pod = await this.#objects.getPod({ namespace, name: asked.name }, signal);
    return podBackend(pod, asked.scheme, portOfPod(pod, asked.port, asked.scheme));
  }
}

function proxiedRequest(request: IncomingMessage, { prefix, rest }: ProxyPlace, signal: AbortSignal): ProxiedRequest {
  return { request, prefix, target: `${rest === "" ? "/" : rest}${queryString(request)}`, signal };
}

function queryString({ url = "" }: IncomingMessage): string {
  const start = url.indexOf("?");
  return start < 0 ? "" : url.slice(start);
}
