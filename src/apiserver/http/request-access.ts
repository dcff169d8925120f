/** Authenticates, impersonates and authorizes requests, both plain ones and upgrades. */

import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import type { ApiRequest, Identity } from "#api/exchange.ts";
import { namespaceOfLogRuns } from "#protocol/log-runs.ts";
import { parseSharePath } from "#protocol/namespace-share.ts";
import { overviewPath } from "#protocol/telemetry/overview.ts";
import { authenticate, bearerToken, clientIdentity } from "../authentication/authenticate.ts";
import { readImpersonatedUser, requireImpersonation } from "../authentication/impersonate.ts";
import { anonymous } from "../authentication/well-known-groups.ts";
import type { Authorizer } from "../authorization/authorizer.ts";
import type { Access } from "../authorization/create-access.ts";
import { forbiddenError } from "../authorization/forbidden.ts";
import { attributesOf, type RequestAttributes, type Rights } from "../authorization/request-attributes.ts";
import type { BoardCaller } from "../joining/rejoin-service.ts";
import { shareRights } from "../operations/namespace-share.ts";
import { rewriteLegacyWatch } from "../routing/watch-path.ts";
import { parseRequestTarget, type RequestTarget } from "./request-target.ts";

export interface RequestLine {
  readonly target: RequestTarget;
  /** The HTTP method; HEAD is mapped to GET. */
  readonly method: ApiRequest["method"];
}

export interface AdmittedRequest extends RequestLine {
  /** The user that the request runs as, after impersonation. */
  readonly identity: Identity;
  readonly attributes: RequestAttributes;
  /** Checks the token and the rights again, for a request that stays open. */
  isStillAllowed(): Promise<boolean>;
}

/** A caller of `/bramble/v1/…`: a board, an administrator, or both. */
export interface OperationsCaller {
  readonly isAdministrator: boolean;
  readonly board?: BoardCaller;
  /** The certificate of the connection, in DER. */
  readonly certificate?: Uint8Array | undefined;
}

/** The access levels that a route may require, each with the type of caller that its check returns. */
export interface Callers {
  /** Any caller. No credentials are read. */
  readonly anybody: undefined;
  /** Boards and administrators, by certificate or token; others get 403. */
  readonly boardOrAdministrator: OperationsCaller;
  /** Any user but the anonymous one. The route itself asks for rights. */
  readonly signedIn: Identity;
  /** Any user whose roles allow the request. */
  readonly authorized: AdmittedRequest;
}

interface RequestUsers {
  readonly asker: Identity;
  /** The impersonated user, or else `asker`. */
  readonly identity: Identity;
}

const accountUserPrefix = "system:serviceaccount:";
const boardUserPrefix = "system:node:";
const switchingProtocols = 101;
const methods: ReadonlyMap<string | undefined, ApiRequest["method"]> = new Map([
  ["GET", "GET"],
  ["HEAD", "GET"],
  ["POST", "POST"],
  ["PUT", "PUT"],
  ["PATCH", "PATCH"],
  ["DELETE", "DELETE"],
]);

/** Parses the method and the URL of a request. Throws `ApiError` (400) if either is invalid. */
export function parseRequestLine(request: IncomingMessage): RequestLine {
  const target = parseRequestTarget(request.url ?? "");
  if (target === undefined) throw ApiError.badRequest("the path is malformed");
  const method = methods.get(request.method);
  if (method === undefined) throw ApiError.badRequest(`the method ${request.method} is not supported`);
  const watch = rewriteLegacyWatch(method, target);
  return { target: watch === undefined ? target : { ...watch, sentPath: target.path }, method };
}

/** Returns the authenticated user and the effective one after impersonation. Throws `ApiError`: 400, 401 or 403. */
async function resolveIdentity(request: IncomingMessage, access: Access): Promise<RequestUsers> {
  const asker = await authenticate(request, access.readToken);
  const target = readImpersonatedUser(request);
  access.audit?.trailOf(request).recordUser(asker, target ?? asker);
  if (target === undefined) return { asker, identity: asker };
  await requireImpersonation(asker, target, request.headersDistinct, access.authorizer);
  return { asker, identity: target };
}

/** Checks an open request's token and rights again. The listener itself handles revoked certificates. */
async function isStillAllowed(
  request: IncomingMessage,
  { asker, identity }: RequestUsers,
  rights: Rights,
  { tokens, authorizer }: Access,
): Promise<boolean> {
  // Only a ServiceAccount token gives both this name prefix and a UID.
  const token = asker.uid !== undefined && asker.user.startsWith(accountUserPrefix) ? bearerToken(request) : undefined;
  if (token !== undefined && (await tokens.isRevoked(token))) return false;
  try {
    if (identity !== asker) await requireImpersonation(asker, identity, request.headersDistinct, authorizer);
  } catch (thrown) {
    if (thrown instanceof ApiError && thrown.code === 403) return false;
    throw thrown;
  }
  return (await authorizeAll(identity, rights, authorizer)).decision.type === "allowed";
}

/**
 * Authenticates, impersonates and authorizes a client's request. The body is not read, so upgrade requests use this
 * too. Throws `ApiError`: 400, 401 or 403.
 */
export async function admitRequest(request: IncomingMessage, access: Access): Promise<AdmittedRequest> {
  const line = parseRequestLine(request);
  const { target, method } = line;
  const rights = rightsNeeded(line, access);
  const [attributes] = rights;
  const trail = access.audit?.trailOf(request);
  trail?.recordAttributes(attributes);
  const isUpgrade = request.headers.upgrade !== undefined;
  try {
    const users = await resolveIdentity(request, access);
    const { identity } = users;
    const { needed, decision } = await authorizeAll(identity, rights, access.authorizer);
    trail?.recordDecision(decision, isUpgrade || attributes.verb === "watch");
    if (decision.type !== "allowed") throw forbiddenError(identity, needed, decision.reason);
    // Upgraded connections complete their audit entry on close; plain responses do that earlier.
    if (isUpgrade) request.socket.once("close", () => trail?.logCompletion(switchingProtocols));
    return {
      target,
      method,
      identity,
      attributes,
      isStillAllowed: () => isStillAllowed(request, users, rights, access),
    };
  } catch (thrown) {
    if (isUpgrade && thrown instanceof ApiError) trail?.logCompletion(thrown.code);
    throw thrown;
  }
}

function rightsNeeded(line: RequestLine, { streams }: Access): Rights {
  const { target, method } = line;
  const share = parseSharePath(target.path);
  if (share !== undefined) return shareRights(share.namespace, method === "GET" ? "read" : "change");
  const asked = logRunsRight(line) ?? attributesOf({ method, path: target.path, query: target.query });
  return streams.find(({ prefix }) => target.path.startsWith(prefix))?.rights(asked, target) ?? withCreateRight(asked);
}

/** Reading the log of a deleted pod needs the same right as reading a pod's log. */
function logRunsRight({ target, method }: RequestLine): RequestAttributes | undefined {
  const namespace = method === "GET" ? namespaceOfLogRuns(target.path) : undefined;
  if (namespace === undefined) return undefined;
  const place = { group: "", version: "v1", resource: "pods", subresource: "log", namespace };
  return { type: "resource", verb: "get", ...place, name: target.query["pod"] ?? "", fields: new Map() };
}

/** The access check of each kind of route, which also fills the audit log. Each throws `ApiError`. */
export const admissions: {
  readonly [Kind in keyof Callers]: (request: IncomingMessage, access: Access) => Promise<Callers[Kind]>;
} = {
  async anybody(request, access) {
    access.audit?.trailOf(request).recordAttributes(attributesOfRequest(request));
    return undefined;
  },
  async signedIn(request, access) {
    const attributes = attributesOfRequest(request);
    access.audit?.trailOf(request).recordAttributes(attributes);
    const { identity } = await resolveIdentity(request, access);
    if (identity.user === anonymous.user) throw forbiddenError(identity, attributes, "");
    return identity;
  },
  boardOrAdministrator: admitOperations,
  authorized: admitRequest,
};

async function admitOperations(request: IncomingMessage, access: Access): Promise<OperationsCaller> {
  const attributes = attributesOfRequest(request);
  const trail = access.audit?.trailOf(request);
  trail?.recordAttributes(attributes);
  const { identity } = await resolveIdentity(request, access);
  const board = request.socket instanceof TLSSocket ? boardCaller(request.socket) : undefined;
  const decision = await access.authorizer.authorize(identity, attributes);
  trail?.recordDecision(decision, false);
  const isAdministrator = decision.type === "allowed";
  if (board === undefined && !isAdministrator) {
    const isOverview = attributes.type === "path" && attributes.path.startsWith(overviewPath);
    const remedy = isOverview
      ? "this needs a ClusterRoleBinding to view"
      : "only the administrator may ask for this, with the ClusterRole cluster-admin";
    throw forbiddenError(identity, attributes, remedy);
  }
  const certificate = request.socket instanceof TLSSocket ? request.socket.getPeerCertificate()?.raw : undefined;
  return { isAdministrator, certificate, ...(board !== undefined && { board }) };
}

/** Identifies a board by the connection's certificate, even if the request impersonates another user. */
function boardCaller(socket: TLSSocket): BoardCaller | undefined {
  const { user, groups } = clientIdentity(socket) ?? anonymous;
  if (!groups.includes("system:nodes") || !user.startsWith(boardUserPrefix)) return undefined;
  return { node: user.slice(boardUserPrefix.length), certificate: socket.getPeerCertificate().raw };
}

function attributesOfRequest(request: IncomingMessage): RequestAttributes {
  const { method, target } = parseRequestLine(request);
  return attributesOf({ method, ...target });
}

/** Checks the rights in order. Returns the first one that is refused, or else the last one, with its decision. */
async function authorizeAll(identity: Identity, [first, ...more]: Rights, authorizer: Authorizer) {
  let needed = first;
  let decision = await authorizer.authorize(identity, needed);
  for (const another of more) {
    if (decision.type !== "allowed") break;
    needed = another;
    decision = await authorizer.authorize(identity, needed);
  }
  return { needed, decision };
}

/** Subresources that act inside a pod, whatever the method. */
const actingSubresources = new Set(["exec", "attach", "portforward"]);

/**
 * Exec and port forwarding use POST over SPDY, but must use GET over a WebSocket. A read-only user must not be able to
 * run commands by choosing the protocol, so `create` is also required, as in Kubernetes since 1.35
 * (AuthorizePodWebsocketUpgradeCreatePermission).
 */
function withCreateRight(attributes: RequestAttributes): Rights {
  if (attributes.type !== "resource" || attributes.verb === "create") return [attributes];
  const { group, resource, subresource } = attributes;
  const acts = group === "" && resource === "pods" && actingSubresources.has(subresource);
  return acts ? [attributes, { ...attributes, verb: "create" }] : [attributes];
}
