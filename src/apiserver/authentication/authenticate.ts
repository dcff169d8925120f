/** Authenticates a request by its client certificate, else by its bearer token; without either it is anonymous. */
import type { IncomingMessage } from "node:http";
import { TLSSocket } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import { findExpiryNotice } from "./certificate-expiry.ts";
import { anonymous } from "./well-known-groups.ts";

const tokenProtocol = "base64url.bearer.authorization.k8s.io.";

/** Verifies a token and returns its user; undefined if the token is invalid, expired or not valid yet. */
export type TokenReader = (token: string) => Promise<Identity | undefined>;

/** Throws `ApiError` (401) for invalid credentials. A request without credentials is anonymous. */
export async function authenticate(request: IncomingMessage, readToken: TokenReader): Promise<Identity> {
  const socket = request.socket instanceof TLSSocket ? request.socket : undefined;
  const certified = socket === undefined ? undefined : clientIdentity(socket);
  if (certified !== undefined) return certified;
  const refusal = socket === undefined ? undefined : distrusted.get(socket);
  if (refusal !== undefined && refusal !== "") throw ApiError.forbidden({ group: "", plural: "" }, "", refusal);
  const token = bearerToken(request);
  if (token !== undefined) {
    const identity = await readToken(token);
    if (identity !== undefined) return identity;
    throw ApiError.unauthorized();
  }
  // Invalid credentials are refused, rather than treated as absent.
  if (socket === undefined || !hasClientCertificate(socket)) return anonymous;
  const notice = findExpiryNotice(socket);
  throw ApiError.unauthorized(notice?.hasExpired ? notice.text : undefined);
}

export function bearerToken(request: IncomingMessage): string | undefined {
  const [scheme = "", token = ""] = (request.headers.authorization ?? "").trim().split(/ +/u);
  return scheme.toLowerCase() === "bearer" && token !== "" ? token : webSocketToken(request);
}

/** Reads the token from the WebSocket subprotocols, because a browser cannot set headers on a WebSocket. */
function webSocketToken({ headers }: IncomingMessage): string | undefined {
  if (headers.upgrade?.toLowerCase() !== "websocket") return undefined;
  const protocols = (headers["sec-websocket-protocol"] ?? "").split(",").map((protocol) => protocol.trim());
  const encoded = protocols.find((protocol) => protocol.startsWith(tokenProtocol))?.slice(tokenProtocol.length);
  return encoded === undefined || encoded === "" ? undefined : Buffer.from(encoded, "base64url").toString();
}

/** Caches each connection's identity, because parsing the certificate took a tenth of a request's time. */
const identities = new WeakMap<TLSSocket, Identity>();

const distrusted = new WeakMap<TLSSocket, string>();

/**
 * Ignores the connection's client certificate from now on, although TLS accepted it. If `reason` is given, requests get
 * 403 with that message.
 */
export function distrustCertificate(socket: TLSSocket, reason = ""): void {
  distrusted.set(socket, reason);
}

/**
 * The identity in a connection's certificate: the common name is the user, organizations are groups. Undefined without a
 * certificate, with one that the CA has not signed or that is not valid now, and with one whose subject is ambiguous.
 */
export function clientIdentity(socket: TLSSocket): Identity | undefined {
  if (!socket.authorized || distrusted.has(socket)) return undefined;
  const identity = identities.get(socket) ?? certifiedIdentity(socket);
  if (identity !== undefined) identities.set(socket, identity);
  return identity;
}

/** Whether the client sent a certificate, valid or not. */
function hasClientCertificate(socket: TLSSocket): boolean {
  // Despite Node's types, the object is empty if the client sent no certificate.
  const { raw }: { raw?: Buffer } = socket.getPeerCertificate();
  return raw !== undefined;
}

function certifiedIdentity(socket: TLSSocket): Identity | undefined {
  const { subject } = socket.getPeerCertificate();
  // Despite Node's types, the subject may be missing, and a repeated field is an array.
  const user: unknown = subject?.CN;
  const organizations: unknown = subject?.O;
  if (typeof user !== "string" || user === "") return undefined;
  const groups = Array.isArray(organizations) ? organizations : [organizations];
  return { user, groups: [...groups.filter((group) => typeof group === "string"), "system:authenticated"] };
}
