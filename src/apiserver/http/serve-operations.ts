/** `/bramble/v1/…` over HTTP: renewal of certificates, and operations with answers that may be long. */

import { TLSSocket } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import type { Identity } from "#api/exchange.ts";
import { renewAdministratorPath } from "#protocol/certificates-exchange.ts";
import { parseSharePath } from "#protocol/namespace-share.ts";
import type { Operations } from "../operations/operations.ts";
import type { HttpExchange } from "./http-exchange.ts";
import { readBody } from "./read-body.ts";
import type { OperationsCaller } from "./request-access.ts";
import { apiReply, type HttpReply } from "./send-reply.ts";

const bodyBytesMax = 16 * 1024;

/** Renews the connection's client certificate, even an expired one. Throws `ApiError`. */
export async function renewCertificate({ request, target }: HttpExchange, operations: Operations): Promise<HttpReply> {
  const certificate = request.socket instanceof TLSSocket ? request.socket.getPeerX509Certificate()?.raw : undefined;
  if (certificate === undefined) throw ApiError.unauthorized("to renew a certificate, connect with the current one");
  if (target.path === renewAdministratorPath)
    return apiReply(200, await operations.renewAdministrator(certificate, request.socket));
  return apiReply(200, await operations.renew(certificate, () => readBody(request, bodyBytesMax)));
}

/** Serves a request under `/bramble/v1/`, with a JSON or a binary response. Throws `ApiError`. */
export async function serveOperations(
  { request, response, target, method }: HttpExchange,
  caller: OperationsCaller,
  operations: Operations,
): Promise<HttpReply | undefined> {
  const body = method === "GET" ? undefined : await readBody(request, bodyBytesMax);
  const reply = await operations.answer({ method, path: target.path, body, ...caller });
  if (reply.type === "json") return apiReply(200, reply.body);
  const length = reply.parts.reduce((bytes, part) => bytes + part.byteLength, 0);
  response.writeHead(200, { "content-type": reply.contentType, "content-length": length, "cache-control": "no-store" });
  for (const part of reply.parts) response.write(part);
  response.end();
  return undefined;
}

/** Serves an authorized request for one namespace's part of fleet-wide data. Throws `ApiError`. */
export async function serveShare(
  { request, target, method }: HttpExchange,
  identity: Identity,
  operations: Operations,
): Promise<HttpReply> {
  const share = parseSharePath(target.path);
  if (share === undefined) throw ApiError.noSuchPath();
  const body = method === "GET" ? undefined : await readBody(request, bodyBytesMax);
  return apiReply(200, await operations.share({ ...share, identity, method, query: target.query, body }));
}
