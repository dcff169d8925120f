/** Serves the Kubernetes API over HTTP: reads bodies, renders answers in the requested form, and streams watches. */

import type { IncomingMessage, ServerResponse } from "node:http";
import { ApiError } from "#api/api-error.ts";
import type { ApiRequest, Identity } from "#api/exchange.ts";
import { scaleResource } from "#api/kinds/autoscaling/scale.ts";
import type { AnyResource } from "#api/resource.ts";
import { epochMs } from "#lib/dates.ts";
import type { ServedKinds } from "../custom-kinds/served-kinds.ts";
import { type Rendering, renderBody, renderEvents } from "../rendering/render-body.ts";
import { WrittenJson } from "../rendering/written-json.ts";
import { streamAsYaml, yamlOfJson } from "../rendering/yaml-answer.ts";
import { booleanOption } from "../routing/query-options.ts";
import { parseRoute } from "../routing/route.ts";
import { negotiateForm, parseMediaType, prefersYaml, yamlType } from "./accept.ts";
import { endOfRound } from "./end-of-round.ts";
import type { HttpExchange, HttpServices } from "./http-exchange.ts";
import { parseRequestBody, readBytes, type Submission } from "./read-body.ts";
import { bodyBytesMax, freeBuffer, largeBytesMin } from "./request-limits.ts";
import type { RequestTarget } from "./request-target.ts";
import { sendPieces } from "./send-pieces.ts";
import { apiReply, type HttpReply, jsonType, sendReply, withWarnings } from "./send-reply.ts";
import { writeWatchStream } from "./watch-stream.ts";
import { writeBytesMax } from "./write-parts.ts";

/** Serves a request, or returns a function that streams its watch or long list. Throws `ApiError` and API server errors. */
export async function serveApi(
  exchange: HttpExchange,
  identity: Identity,
  services: HttpServices,
): Promise<(() => Promise<void>) | undefined> {
  const { request, method, largeBodies } = exchange;
  if (method === "GET") return serveRequest(exchange, identity, services, {});
  const bytes = await readBytes(request, bodyBytesMax);
  if (bytes.length < largeBytesMin) {
    await endOfRound();
    return serveRequest(exchange, identity, services, await parseRequestBody(request, bytes));
  }
  return largeBodies.runExclusively(async (endTurn) => {
    const submission = await parseRequestBody(request, bytes).finally(() => freeBuffer(bytes));
    const stepAside = () => {
      endTurn();
      exchange.stepAside();
    };
    return serveRequest({ ...exchange, stepAside }, identity, services, submission);
  });
}

async function serveRequest(
  exchange: HttpExchange,
  identity: Identity,
  { apiServer, documents, clock }: HttpServices,
  submission: Submission,
): Promise<(() => Promise<void>) | undefined> {
  const { request, response, target, method, signal, stepAside, budgets } = exchange;
  const document = method === "GET" ? await documents.reply(target, request.headers) : undefined;
  if (document !== undefined) return sendOrStream(request, response, document);
  apiServer.access.audit?.trailOf(request).recordBody(submission.body);
  const resource = await tableResource(apiServer.kinds, target.path);
  const isWatch = method === "GET" && booleanOption(target.query, "watch");
  const isYaml = !isWatch && prefersYaml(request.headers.accept);
  const rendering = isYaml ? asItself : negotiateRendering(exchange, resource);
  if (isWatch) {
    const events = await apiServer.openWatch(toApiRequest(exchange, submission, false), identity, signal);
    const rendered = renderEvents(resource, events, rendering, () => epochMs(clock.now()));
    return () => writeWatchStream(response, rendered, clock);
  }
  const asText = method === "GET" && rendering.form.form === "plain";
  const reply = await apiServer.request(toApiRequest(exchange, submission, asText), identity, { signal, stepAside });
  if (reply.notes !== undefined) apiServer.access.audit?.trailOf(request).recordAnnotations(reply.notes);
  const { status, body, warnings } = reply;
  if (body instanceof WrittenJson) {
    const head = withWarnings({ status, contentType: isYaml ? yamlType : jsonType }, warnings);
    const budget = asksForList(method, target) ? budgets.lists : budgets.objects;
    return sendPieces({ request, response, head, budget, clock }, isYaml ? streamAsYaml(body) : body);
  }
  const shown = renderBody(resource, body, rendering, epochMs(clock.now()));
  const inJson = apiReply(status, shown);
  const shownReply = isYaml ? { ...inJson, contentType: yamlType, body: await yamlOfJson(inJson.body) } : inJson;
  return sendOrStream(request, response, withWarnings(shownReply, warnings));
}

const asItself: Rendering = { form: { form: "plain" }, included: "Metadata" };

/** Sends a short reply at once. For a long one, returns a function that sends it under the limit for streams. */
async function sendOrStream(
  request: IncomingMessage,
  response: ServerResponse,
  reply: HttpReply,
): Promise<(() => Promise<void>) | undefined> {
  if (reply.body.length > writeBytesMax) return () => sendReply(request, response, reply);
  await sendReply(request, response, reply);
  return undefined;
}

function toApiRequest({ request, target, method }: HttpExchange, submission: Submission, asText: boolean): ApiRequest {
  const { "content-type": type = "", "user-agent": userAgent } = request.headers;
  const contentType = method === "GET" ? undefined : parseMediaType(type).type || undefined;
  const { body, duplicateFields } = submission;
  return { method, path: target.path, query: target.query, userAgent, contentType, body, duplicateFields, asText };
}

/** Whether a request is for a list, not for a watch that may begin with one. */
export function asksForList(method: ApiRequest["method"], { path, query }: RequestTarget): boolean {
  const route = method === "GET" && query["watch"] === undefined ? parseRoute(path) : undefined;
  return route?.type === "resource" && route.path.name === undefined;
}

/** Returns the kind to use for table output, if the path has one. */
async function tableResource(kinds: ServedKinds, path: string): Promise<AnyResource | undefined> {
  const route = parseRoute(path);
  if (route?.type !== "resource") return undefined;
  const { subresource = "status" } = route.path;
  if (subresource === "scale") return scaleResource;
  return subresource === "status" ? kinds.findAt(route.path) : undefined;
}

function negotiateRendering({ request, target }: HttpExchange, resource: AnyResource | undefined): Rendering {
  const form = negotiateForm(request.headers.accept, resource?.backing !== "review");
  if (form === undefined)
    throw ApiError.notAcceptable("only application/json is served, as itself, as a Table or as PartialObjectMetadata");
  const included = target.query["includeObject"] ?? "Metadata";
  if (included !== "None" && included !== "Metadata" && included !== "Object") {
    throw ApiError.badRequest(`includeObject: "${included}" must be None, Metadata or Object`);
  }
  return { form, included, asValues: target.query["cells"] === "values" };
}
