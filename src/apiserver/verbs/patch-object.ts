/** PATCH: applies a client's changes to the current object, again at every attempt. */

import type { z } from "zod";
import { ApiError } from "#api/api-error.ts";
import type { ApiReply } from "#api/exchange.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { invalid } from "#api/validation/cause.ts";
import { applyJsonPatch } from "#api-machinery/patch/json-patch.ts";
import { applyMergePatch } from "#api-machinery/patch/merge-patch.ts";
import { applyStrategicMergePatch } from "#api-machinery/patch/strategic-merge-patch.ts";
import { applyObject } from "./apply-object.ts";
import { applyPatchType, checkManagerOptions } from "./field-manager.ts";
import type { Merge } from "./merge.ts";
import { clientSideApplier, removeDroppedFields } from "./mixed-applies.ts";
import { liveManagers } from "./record-managers.ts";
import { parseSubmitted } from "./submitted-object.ts";
import { updateObject } from "./update-object.ts";
import type { ObjectRequest, ServerContext } from "./verb-context.ts";

const jsonPatchType = "application/json-patch+json";
const typesOfCustomKinds = [jsonPatchType, "application/merge-patch+json", applyPatchType];
export const strategicType = "application/strategic-merge-patch+json";
const supportedTypes = [...typesOfCustomKinds, strategicType];

/** Patches an object; a `resourceVersion` in the patch is a precondition. Throws `ApiError`. */
export async function patchObject(context: ServerContext, request: ObjectRequest, merge: Merge): Promise<ApiReply> {
  checkManagerOptions(request, "PatchOptions");
  if (request.contentType === applyPatchType) return applyObject(context, request, merge);
  if (request.contentType === strategicType && request.resource.isCustom)
    throw ApiError.unsupportedMediaType(strategicType, typesOfCustomKinds);
  const apply = patchFunction(request, request.resource.schema);
  const base = touchesManagedFields(request) ? (current: ApiObject) => current : withoutManagers;
  const { resource, subresource, query } = request;
  const isClientSideApply = query["fieldManager"] === clientSideApplier && subresource === undefined;
  const submit = (current: ApiObject) => {
    const patched = apply(base(current));
    const whole = isClientSideApply ? removeDroppedFields(resource, patched, liveManagers(resource, current)) : patched;
    return parsePatched(request, () => parseSubmitted(request, whole));
  };
  return { status: 200, body: await updateObject(context, request, submit, merge) };
}

/** Parses a patched object. A failure is `Invalid` (422), not `BadRequest`, because the request was well formed. */
export function parsePatched<T>(request: ObjectRequest, parse: () => T): T {
  try {
    return parse();
  } catch (thrown) {
    if (!(thrown instanceof ApiError) || thrown.reason !== "BadRequest") throw thrown;
    throw ApiError.invalid(request.resource, request.name, [invalid("patch", "…", thrown.message)]);
  }
}

/** Returns a function that applies the request's patch. Throws `ApiError` (415) for an unknown patch type. */
export function patchFunction(
  { contentType, body }: ObjectRequest,
  schema: z.core.$ZodType,
): (current: ApiObject) => unknown {
  switch (contentType) {
    case jsonPatchType:
      return (current) => applyJsonPatch({ ...current }, body);
    case "application/merge-patch+json":
      return (current) => applyMergePatch({ ...current }, body);
    case strategicType:
      return (current) => applyStrategicMergePatch({ ...current }, body, schema);
    default:
      throw ApiError.unsupportedMediaType(contentType ?? "none given", supportedTypes);
  }
}

/** Whether the patch touches `managedFields`. Few do, and the others can skip this large field. */
function touchesManagedFields({ contentType, body }: ObjectRequest): boolean {
  if (contentType !== jsonPatchType) {
    const metadata = isPlainObject(body) ? body["metadata"] : undefined;
    return isPlainObject(metadata) && Object.hasOwn(metadata, "managedFields");
  }
  if (!Array.isArray(body)) return false;
  return body.some((operation: unknown) => {
    const pointers = isPlainObject(operation) ? [operation["path"], operation["from"]] : [];
    return pointers.some((pointer) => typeof pointer === "string" && managersPointer.test(pointer));
  });
}

/** Matches JSON pointers to the whole object, its metadata, or anything in `managedFields`. */
const managersPointer = /^(?:\/metadata(?:\/managedFields(?:\/.*)?)?)?$/s;

function withoutManagers(object: ApiObject): ApiObject {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}
