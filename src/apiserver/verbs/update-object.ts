/** Updates an existing object, for PUT and PATCH. */

import { ApiError } from "#api/api-error.ts";
import type { ApiReply } from "#api/exchange.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Cause } from "#api/validation/cause.ts";
import { sameJson } from "#lib/same-json.ts";
import { type Admitted, admit } from "../admission/admit.ts";
import { checkCelRules } from "../custom-kinds/require-rules.ts";
import { changeObject } from "../storage/change-object.ts";
import type { StoredObject } from "../storage/object-store.ts";
import { createFromSubmitted } from "./create-object.ts";
import { isReadyForRemoval } from "./deletion.ts";
import { applyPatchType, checkManagerOptions } from "./field-manager.ts";
import { type Merge, mergeWhole } from "./merge.ts";
import { isCreatedByPut, requireCreateRight, requireVersion } from "./put-rules.ts";
import { type Recorder, updateRecorder } from "./record-managers.ts";
import {
  checkIdentity,
  checkPreconditions,
  parseSubmitted,
  refuseIfInvalid,
  validateByNewerRules,
  withoutClientZeros,
} from "./submitted-object.ts";
import { type ObjectRequest, type ServerContext, toAdmissionRequest, writeOptions } from "./verb-context.ts";

/** PUT of a whole object, which creates some kinds where they are missing. Throws `ApiError`. */
export async function putObject(context: ServerContext, request: ObjectRequest): Promise<ApiReply> {
  try {
    return { status: 200, body: await replaceObject(context, request, mergeWhole) };
  } catch (thrown) {
    if (!isCreatedByPut(request.resource) || !isMissing(thrown, request)) throw thrown;
  }
  const submitted = parseSubmitted(request, request.body);
  checkIdentity(request, submitted);
  // A body with a `resourceVersion` refers to an existing object.
  if (submitted.metadata.resourceVersion !== undefined) throw ApiError.notFound(request.resource, request.name);
  await requireCreateRight(context, request);
  const named = { ...submitted, metadata: { ...submitted.metadata, name: request.name } };
  return { status: 201, body: await createFromSubmitted(context, request, named) };
}

/** Whether the error means that the object itself does not exist. */
export function isMissing(thrown: unknown, { resource, name }: ObjectRequest): boolean {
  if (!(thrown instanceof ApiError) || thrown.reason !== "NotFound") return false;
  return thrown.details?.kind === resource.plural && thrown.details.name === name;
}

/** Replaces an object; a `resourceVersion` in the body is a precondition. Throws `ApiError`. */
export async function replaceObject(context: ServerContext, request: ObjectRequest, merge: Merge): Promise<ApiObject> {
  checkManagerOptions(request, "UpdateOptions");
  const submitted = parseSubmitted(request, request.body);
  const submit = () => {
    requireVersion(request.resource, submitted);
    return submitted;
  };
  return updateObject(context, request, submit, merge);
}

/** Updates an object. `submit` builds the new state from the current one, again for each attempt. */
export async function updateObject(
  context: ServerContext,
  request: ObjectRequest,
  submit: (current: ApiObject) => ApiObject,
  merge: Merge,
  record: Recorder = updateRecorder(context, request),
): Promise<ApiObject> {
  const { resource, name, namespace } = request;
  const decision = await changeObject(
    context.objects,
    resource,
    { namespace, name },
    writeOptions(request),
    async (current) => {
      const submitted = submit(current.object);
      checkIdentity(request, submitted);
      checkPreconditions(resource, current, submitted.metadata);
      const settle = (next: ApiObject) =>
        keepIdentity(
          merge(resource, withoutClientZeros(request, next, current.object), current.object),
          current.object,
        );
      const admitted = await admitUpdate(context, request, settle(submitted), current, settle);
      const { object, complete, compares, mutations } = admitted;
      const next = complete(record(object, current.object, submitted.metadata.managedFields));
      // Remove an object that is being deleted once its last finalizer is gone.
      return { type: isReadyForRemoval(next) ? "delete" : "put", object: next, compares, mutations };
    },
  );
  return decision.object;
}

function keepIdentity(next: ApiObject, { metadata: { name, namespace, resourceVersion } }: ApiObject): ApiObject {
  return { ...next, metadata: { ...next.metadata, name, namespace, resourceVersion } };
}

function admitUpdate(
  context: ServerContext,
  request: ObjectRequest,
  object: ApiObject,
  current: StoredObject,
  settle: (next: ApiObject) => ApiObject,
): Promise<Admitted> {
  const { resource } = request;
  const applied = request.contentType === applyPatchType ? request.body : undefined;
  const oldObject = current.object;
  const update = toAdmissionRequest(request, { operation: "UPDATE", object, oldObject, applied, settle });
  return admit(context, update, async (object) => {
    const causes = [
      ...findNewValidationErrors(request, object, current.object),
      ...resource.validateUpdate(object, current.object),
    ];
    refuseIfInvalid(request, object, causes);
    await checkCelRules(request, object, current.object);
  });
}

/** Returns only the validation errors that the stored object lacks, so that a newer rule does not block updates. */
function findNewValidationErrors(request: ObjectRequest, next: ApiObject, current: ApiObject): readonly Cause[] {
  const validate = (object: ApiObject, before?: ApiObject) => [
    ...request.resource.validate(object, before),
    ...validateByNewerRules(request, object),
  ];
  const causes = validate(next, current);
  if (causes.length === 0) return causes;
  const known = validate(current);
  return causes.filter((cause) => !known.some((one) => sameJson(one, cause)));
}
