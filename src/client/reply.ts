/** Reads the replies of the API server: objects of the requested kind, or an `ApiError`. */

import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiTransport } from "#api/exchange.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { apiVersionOfResource, type Resource } from "#api/resource.ts";
import type { SendRequest } from "#api/send-request.ts";
import { JsonFields } from "#lib/json-fields.ts";

export interface ObjectList<T> {
  readonly resourceVersion: string;
  /** The token that requests the rest of the list, if there is more. */
  readonly continue?: string;
  readonly items: readonly T[];
}

/** The body of a successful reply. Throws `ApiError` for any other. */
export function successBody(reply: ApiReply): unknown {
  if (reply.status >= 400) throw ApiError.fromReply(reply.status, reply.body);
  return reply.body;
}

export function createSender(api: Pick<ApiTransport, "request">): SendRequest {
  return async (request) => successBody(await api.request(request));
}

/** Returns the response body as an object of `resource`. Throws if it has another kind. */
export function readObjectBody<T extends ApiObject>(resource: Resource<T>, body: unknown): T {
  const { kind } = checkObjectShape(body);
  if (kind !== undefined && kind !== resource.kind)
    throw new Error(`expected a ${resource.kind}, but the server returned a ${kind}`);
  // Items of a list may omit `apiVersion` and `kind`.
  const typed =
    kind === undefined ? { apiVersion: apiVersionOfResource(resource), kind: resource.kind, ...asRecord(body) } : body;
  return typed as T;
}

export function readListBody<T extends ApiObject>(resource: Resource<T>, body: unknown): ObjectList<T> {
  checkObjectShape(body);
  // Anything else must not look like an empty list.
  if (!("items" in asRecord(body))) throw new Error("expected a list, but the server returned something else");
  const list = new JsonFields(body, "list");
  const metadata = list.object("metadata");
  const next = metadata.optionalText("continue");
  return {
    resourceVersion: metadata.optionalText("resourceVersion") ?? "0",
    ...(next && { continue: next }),
    items: list.list("items").map((item) => readObjectBody(resource, item)),
  };
}

/**
 * Checks only the fields that every object has; the server has already applied the kind's schema. A schema here would
 * copy the object for each informer at each change.
 */
function checkObjectShape(body: unknown): { readonly kind?: unknown } {
  const hasMetadata = typeof body === "object" && body !== null && "metadata" in body;
  if (!hasMetadata || typeof body.metadata !== "object" || body.metadata === null)
    throw new Error("expected an object with metadata, but the server returned something else");
  return "kind" in body ? body : {};
}

function asRecord(body: unknown): object {
  return typeof body === "object" && body !== null ? body : {};
}
