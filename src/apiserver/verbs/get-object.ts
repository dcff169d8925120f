import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { KeyValue } from "#store/types.ts";
import { type Piece, WrittenJson } from "../rendering/written-json.ts";
import { resourceVersionOption } from "../routing/query-options.ts";
import { objectKey } from "../storage/object-key.ts";
import { waitForRevision } from "./list-objects.ts";
import type { ObjectRequest, ServerContext } from "./verb-context.ts";

/** GET: the object as the fleet last committed it, or with `resourceVersion=0` as this voter knows it. */
export async function getObject(context: ServerContext, request: ObjectRequest): Promise<ApiObject> {
  await waitForRequestedRevision(context, request);
  const { key, modRevision, value } = await readStoredValue(context, request);
  const object = context.objects.shared.objectAt(key, modRevision, value);
  for (const notice of request.resource.readWarnings?.(object) ?? []) request.warn(notice);
  return object;
}

/** Like `getObject`, but returns JSON text. A missing object throws only when the text is read. */
export async function getObjectText(context: ServerContext, request: ObjectRequest): Promise<WrittenJson> {
  await waitForRequestedRevision(context, request);
  return new WrittenJson(readText(context, request));
}

async function* readText(context: ServerContext, request: ObjectRequest): AsyncGenerator<Piece, void, undefined> {
  const { key, modRevision, value } = await readStoredValue(context, request);
  yield { bytes: context.objects.json(key, modRevision, value), isLast: true };
}

function waitForRequestedRevision({ objects }: ServerContext, { query, signal }: ObjectRequest): Promise<void> {
  return waitForRevision(objects, resourceVersionOption(query), signal);
}

async function readStoredValue(
  { objects }: ServerContext,
  { resource, namespace, name }: ObjectRequest,
): Promise<KeyValue> {
  const found = await objects.reader.get(objectKey(resource, { namespace, name }));
  if (found === undefined) throw ApiError.notFound(resource, name);
  return found;
}
