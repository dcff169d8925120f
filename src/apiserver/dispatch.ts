/** Routes a request to the handler of its verb. */

import { ApiError } from "#api/api-error.ts";
import type { ApiReply, ApiRequest, Identity } from "#api/exchange.ts";
import type { AnyResource } from "#api/resource.ts";
import { unreachable } from "#lib/assert.ts";
import { describeEndingNamespace } from "./admission/warn-of-removals.ts";
import type { WebhookAnswers } from "./admission/webhooks/admission-review.ts";
import type { AggregatedApis } from "./aggregation/aggregated-apis.ts";
import { requestToken } from "./authentication/request-token.ts";
import { answerReview } from "./authorization/reviews/answer-review.ts";
import type { ServedKinds } from "./custom-kinds/served-kinds.ts";
import { buildDiscovery } from "./routing/discovery.ts";
import { parseRoute, type ResourcePath } from "./routing/route.ts";
import { bindPod, createBinding } from "./verbs/bind-pod.ts";
import { createObject } from "./verbs/create-object.ts";
import { deleteCollection, deleteObject } from "./verbs/delete-object.ts";
import { evictPod } from "./verbs/evict-pod.ts";
import { getObject, getObjectText } from "./verbs/get-object.ts";
import { listObjects, listObjectsText } from "./verbs/list-objects.ts";
import {
  mergeApproval,
  mergeEphemeralContainers,
  mergeFinalizers,
  mergeResize,
  mergeStatus,
  mergeWhole,
} from "./verbs/merge.ts";
import { patchObject } from "./verbs/patch-object.ts";
import { getScale, patchScale, replaceScale } from "./verbs/scale-object.ts";
import { putObject, replaceObject } from "./verbs/update-object.ts";
import type { ObjectRequest, ServerContext, VerbRequest, WriteListener } from "./verbs/verb-context.ts";

export interface Caller {
  readonly identity: Identity;
  /** The Raft term of the controller that writes; undefined for other clients. */
  readonly fence: number | undefined;
  readonly signal: AbortSignal | undefined;
  /** Frees the request's concurrency slot while the request waits for another program. */
  readonly stepAside: () => void;
  /** Sends a warning to the client; the request still proceeds. */
  readonly warn: (text: string) => void;
  /** Adds an annotation to the request's audit event. */
  readonly note: (key: string, value: string) => void;
  /** The webhook responses so far, reused when the request is retried. */
  readonly answers: WebhookAnswers;
  /** Set for callers in this process. No socket lies between their requests, so these would all run in one turn. */
  readonly isInProcess?: boolean | undefined;
  readonly onWritten?: WriteListener | undefined;
}

/** Returns the store and services for a kind. Events have a separate store. */
export type ContextOf = (resource: AnyResource, stepAside?: () => void) => ServerContext;

/** The served kinds, and the services for each. */
export interface Dispatching {
  readonly kinds: ServedKinds;
  /** The APIs that extensions serve, which discovery lists, too. */
  readonly apis: Pick<AggregatedApis, "all">;
  readonly contextOf: ContextOf;
}

/** Routes a request to the handler of its verb. Throws `ApiError`, or the store's errors. */
export async function dispatch(
  { kinds, apis, contextOf }: Dispatching,
  request: ApiRequest,
  caller: Caller,
): Promise<ApiReply> {
  const route = parseRoute(request.path);
  if (route?.type !== "resource") {
    if (route === undefined || request.method !== "GET") throw ApiError.noSuchPath();
    const listsGroups = route.type === "groups" || route.type === "group";
    const [served, aggregated] = await Promise.all([kinds.all(), listsGroups ? apis.all() : []]);
    const document = buildDiscovery(route, served, aggregated);
    if (document === undefined) throw ApiError.noSuchPath();
    return { status: 200, body: document };
  }
  const { name, subresource } = route.path;
  const verb = await toVerbRequest(kinds, request, route.path, caller);
  const context = contextOf(verb.resource, caller.stepAside);
  // After the last `await`, so that each request of a burst sees the time that those before it have taken.
  const pause = caller.isInProcess ? context.clock.pauseIfBusy?.() : undefined;
  if (pause !== undefined) await pause;
  const { method } = request;
  if (name !== undefined && subresource !== undefined)
    return handleSubresource(context, { ...verb, name }, method, subresource);
  const { backing } = verb.resource;
  switch (backing) {
    case "review":
      return handleReview(context, verb, name, method);
    case "binding":
      if (name !== undefined || method !== "POST") throw ApiError.methodNotAllowed(verb.resource, method);
      return { status: 201, body: await createBinding(context, verb) };
    case "measured":
      return handleMeasuredKind(context, verb, name, method);
    case "store":
    case "events":
      return name === undefined
        ? handleCollection(context, verb, method)
        : handleObject(context, { ...verb, name }, method);
    default:
      return unreachable(backing);
  }
}

/** Finds the kind at the path, and builds the handler's request. Throws `ApiError` (404) if there is none. */
export async function toVerbRequest(
  kinds: ServedKinds,
  request: ApiRequest,
  path: ResourcePath,
  caller: Caller,
): Promise<VerbRequest> {
  const resource = await kinds.findAt(path);
  if (resource === undefined) throw ApiError.noSuchPath();
  if (resource.deprecationWarning !== undefined) caller.warn(resource.deprecationWarning);
  const { query = {}, contentType, body, duplicateFields, userAgent, asText = false, isParsed = false } = request;
  const { namespace, subresource } = path;
  const { identity, fence, signal, stepAside, warn, note, answers, onWritten } = caller;
  return {
    resource,
    namespace,
    subresource,
    query,
    contentType,
    body,
    duplicateFields,
    userAgent,
    asText,
    isParsed,
    chooseBoard: request.chooseBoard,
    identity,
    fence,
    signal,
    stepAside,
    warn,
    note,
    answers,
    onWritten,
  };
}

/** Handles a review. Reviews have no names, so a path with a name gets 404. */
async function handleReview(
  { access }: ServerContext,
  request: VerbRequest,
  name: string | undefined,
  method: Method,
): Promise<ApiReply> {
  if (name !== undefined) throw ApiError.noSuchPath();
  if (method !== "POST") throw ApiError.methodNotAllowed(request.resource, method);
  return { status: 201, body: await answerReview(access, request) };
}

async function handleMeasuredKind(
  { measured }: ServerContext,
  request: VerbRequest,
  name: string | undefined,
  method: Method,
): Promise<ApiReply> {
  if (method !== "GET") throw ApiError.methodNotAllowed(request.resource, method);
  return {
    status: 200,
    body: await (name === undefined ? measured.list(request) : measured.get({ ...request, name })),
  };
}

async function handleCollection(context: ServerContext, request: VerbRequest, method: Method): Promise<ApiReply> {
  switch (method) {
    case "GET":
      return { status: 200, body: await (request.asText ? listObjectsText : listObjects)(context, request) };
    case "POST":
      return { status: 201, body: await createObject(context, request) };
    case "DELETE":
      return { status: 200, body: await deleteCollection(context, request) };
    default:
      throw ApiError.methodNotAllowed(request.resource, method);
  }
}

async function handleObject(context: ServerContext, request: ObjectRequest, method: Method): Promise<ApiReply> {
  switch (method) {
    case "GET": {
      // `kubectl apply` only reads an object that is unchanged.
      if (request.userAgent?.startsWith("kubectl")) {
        const ending = await describeEndingNamespace(context.fleet, request.namespace);
        if (ending !== undefined) request.warn(ending);
      }
      // Warnings go into headers, which are sent first, so a kind with read warnings cannot be streamed as text.
      const isText = request.asText && request.resource.readWarnings === undefined;
      return { status: 200, body: await (isText ? getObjectText : getObject)(context, request) };
    }
    case "PUT":
      return putObject(context, request);
    case "PATCH":
      return patchObject(context, request, mergeWhole);
    case "DELETE":
      return { status: 200, body: await deleteObject(context, request) };
    default:
      throw ApiError.methodNotAllowed(request.resource, method);
  }
}

async function handleSubresource(
  context: ServerContext,
  request: ObjectRequest,
  method: Method,
  subresource: string,
): Promise<ApiReply> {
  if (!request.resource.subresources.some((served) => served === subresource)) throw ApiError.noSuchPath();
  switch (`${method} ${subresource}`) {
    case "GET status":
      return { status: 200, body: await getObject(context, request) };
    case "PUT status":
      return { status: 200, body: await replaceObject(context, request, mergeStatus) };
    case "PATCH status":
      return patchObject(context, request, mergeStatus);
    case "POST binding":
      return { status: 201, body: await bindPod(context, request) };
    case "POST eviction":
      return { status: 201, body: await evictPod(context, request) };
    case "GET scale":
      return { status: 200, body: await getScale(context, request) };
    case "PUT scale":
      return replaceScale(context, request);
    case "PATCH scale":
      return patchScale(context, request);
    case "GET ephemeralcontainers":
    case "GET approval":
    case "GET resize":
      return { status: 200, body: await getObject(context, request) };
    case "PUT ephemeralcontainers":
      return { status: 200, body: await replaceObject(context, request, mergeEphemeralContainers) };
    case "PATCH ephemeralcontainers":
      return patchObject(context, request, mergeEphemeralContainers);
    case "PUT resize":
      return { status: 200, body: await replaceObject(context, request, mergeResize) };
    case "PATCH resize":
      return patchObject(context, request, mergeResize);
    case "PUT approval":
      return { status: 200, body: await replaceObject(context, request, mergeApproval) };
    case "PATCH approval":
      return patchObject(context, request, mergeApproval);
    case "POST token":
      return { status: 201, body: await handleTokenRequest(context, request) };
    case "PUT finalize":
      return { status: 200, body: await replaceObject(context, request, mergeFinalizers) };
    default:
      throw ApiError.methodNotAllowed(request.resource, method);
  }
}

function handleTokenRequest({ fleet, access: { tokens }, clock }: ServerContext, request: ObjectRequest) {
  const { identity, namespace = "", name, body } = request;
  return requestToken({ identity, objects: fleet, tokens, clock }, { namespace, name }, body);
}

type Method = ApiRequest["method"];
