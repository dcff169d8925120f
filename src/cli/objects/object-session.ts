/** The context of a command for objects: the fleet's API, its kinds, and the chosen namespace. */
import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiRequest, ApiTransport } from "#api/exchange.ts";
import { collectionPath, objectPath } from "#api/resource-path.ts";
import type { SendRequest } from "#api/send-request.ts";
import { successBody } from "#client/reply.ts";
import type { CliContext, FleetConnection } from "../cli-actions.ts";
import { discoverKinds } from "./discover-kinds.ts";
import { type ServedKind, ServedKinds } from "./served-kinds.ts";
import type { Target } from "./targets.ts";

export const tableAccept = "application/json;as=Table;v=v1;g=meta.k8s.io,application/json";

const newKindMsMax = 10_000;
const newKindPauseMs = 250;

export class ObjectSession {
  readonly fleet: FleetConnection;
  kinds: ServedKinds;
  readonly io: CliContext;
  /** The selected namespace; undefined means all namespaces. */
  readonly namespace: string | undefined;

  private constructor(fleet: FleetConnection, kinds: ServedKinds, io: CliContext, namespace: string | undefined) {
    this.fleet = fleet;
    this.kinds = kinds;
    this.io = io;
    this.namespace = namespace;
  }

  static async open(
    fleet: FleetConnection,
    io: CliContext,
    where: { readonly namespace?: string; readonly allNamespaces?: boolean },
    onlyKinds?: readonly string[],
  ): Promise<ObjectSession> {
    const namespace = where.allNamespaces === true ? undefined : (where.namespace ?? fleet.namespace);
    return new ObjectSession(fleet, new ServedKinds(await discoverKinds(fleet.api, onlyKinds)), io, namespace);
  }

  inNamespace(namespace: string): ObjectSession {
    return new ObjectSession(this.fleet, this.kinds, this.io, namespace);
  }

  /** Returns the same session, with another destination for its steps and warnings. */
  withErrorOutput(err: (text: string) => void): ObjectSession {
    return new ObjectSession(this.fleet, this.kinds, { ...this.io, err }, this.namespace);
  }

  get api(): ApiTransport {
    return this.fleet.api;
  }

  /** Waits some seconds for a kind that has just been defined, and updates `kinds`. */
  async waitForKind(apiVersion: string, kind: string): Promise<void> {
    const endMs = this.io.nowMs() + newKindMsMax;
    while (this.kinds.findKindOfObject(apiVersion, kind) === undefined && this.io.nowMs() < endMs) {
      await this.io.pause(newKindPauseMs);
      this.kinds = new ServedKinds(await discoverKinds(this.api));
    }
  }

  /** Returns the API path of a target, by default in its own namespace or else the session's. */
  pathOf({ kind, name, namespace: own }: Target, namespace = own ?? this.namespace): string {
    const within = kind.namespaced ? namespace : undefined;
    return name === undefined ? collectionPath(kind, within) : objectPath(kind, { namespace: within, name });
  }

  /** Sends a request and returns the response body, or throws `ApiError`. Warnings go to standard error. */
  readonly request: SendRequest = async (request) => successBody(await this.reply(request));

  readonly quietRequest: SendRequest = async (request) => successBody(await this.api.request(request));

  /** Sends a request and returns the response, even if it is an error. */
  async reply(request: ApiRequest): Promise<ApiReply> {
    return this.#handleReply(await this.api.request(request), request.path);
  }

  #handleReply(reply: ApiReply, path: string): ApiReply {
    for (const warning of reply.warnings ?? []) this.io.err(`Warning: ${warning}\n`);
    return reply.status === 404 ? withNamespace(reply, path) : reply;
  }
}

/** Adds the namespace to a "not found" message, because the object may exist in another one. */
function withNamespace(reply: ApiReply, path: string): ApiReply {
  const [, namespace] = /\/namespaces\/([^/]+)\/./.exec(path) ?? [];
  const { message, details } = ApiError.fromReply(reply.status, reply.body);
  if (namespace === undefined || details?.name === undefined || details.kind === "namespaces") return reply;
  const body = typeof reply.body === "object" ? reply.body : {};
  return { ...reply, body: { ...body, message: `${message} in namespace ${namespace}` } };
}

/** Formats an object's name as kubectl does: `pod/web-0`, `daemonset.apps/web`. */
export function formatObjectName(kind: ServedKind, name: string): string {
  return `${kind.group === "" ? kind.singular : `${kind.singular}.${kind.group}`}/${name}`;
}
