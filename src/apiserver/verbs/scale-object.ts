/** The `scale` subresource: the current and desired number of replicas of any workload. */
import { ApiError } from "#api/api-error.ts";
import type { ApiReply } from "#api/exchange.ts";
import { type Scale, scaleOf, scaleSchema } from "#api/kinds/autoscaling/scale.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { parseBody } from "#api/parse-object.ts";
import type { AnyResource, ScaleAccess } from "#api/resource.ts";
import { causesText, invalid } from "#api/validation/cause.ts";
import { type FieldSet, fieldNode } from "#api-machinery/managed-fields/field-set.ts";
import { booleanOption } from "../routing/query-options.ts";
import { applyPatchType, checkManagerOptions } from "./field-manager.ts";
import { getObject } from "./get-object.ts";
import { mergeWhole } from "./merge.ts";
import { parsePatched, patchFunction, strategicType } from "./patch-object.ts";
import { applyRecorder, updateRecorder } from "./record-managers.ts";
import { updateObject } from "./update-object.ts";
import type { ObjectRequest, ServerContext } from "./verb-context.ts";

const scaleType = { apiVersion: "autoscaling/v1", kind: "Scale" };

/** Handles a GET of the scale. Throws `ApiError`. */
export async function getScale(context: ServerContext, request: ObjectRequest): Promise<Scale> {
  return scaleOf(scaleAccess(request.resource), await getObject(context, request));
}

/** Handles a PUT of the scale. Throws `ApiError`. */
export async function replaceScale(context: ServerContext, request: ObjectRequest): Promise<ApiReply> {
  checkManagerOptions(request, "UpdateOptions");
  return changeScale(context, request, () => parseScale(request, request.body));
}

/** PATCH of the scale, not of its workload. Throws `ApiError`. */
export async function patchScale(context: ServerContext, request: ObjectRequest): Promise<ApiReply> {
  checkManagerOptions(request, "PatchOptions");
  if (request.contentType !== applyPatchType) {
    const apply = patchFunction(request, scaleSchema);
    return changeScale(context, request, (current) => {
      const patched = apply(current);
      // Kubernetes ignores the kind in a strategic patch only. Ansible's `k8s_scale` sends that of the workload.
      const isRetyped = request.contentType === strategicType && isPlainObject(patched);
      return parsePatched(request, () => parseScale(request, isRetyped ? { ...patched, ...scaleType } : patched));
    });
  }
  const { body } = request;
  if (!isPlainObject(body) || body["kind"] !== scaleType.kind || body["apiVersion"] !== scaleType.apiVersion) {
    throw ApiError.badRequest("the applied configuration must be a Scale of autoscaling/v1");
  }
  return changeScale(context, request, (current) => parseScale(request, { ...current, ...body }), isForced(request));
}

async function changeScale(
  context: ServerContext,
  request: ObjectRequest,
  submit: (current: Scale) => Scale,
  appliesByForce?: boolean,
): Promise<ApiReply> {
  const { resource } = request;
  const access = scaleAccess(resource);
  const submitScaled = (object: ApiObject) => {
    const scale = submit(scaleOf(access, object));
    const { uid = object.metadata.uid, resourceVersion } = scale.metadata;
    const scaled = access.withDesired(object, scale.spec.replicas);
    return { ...scaled, metadata: { ...scaled.metadata, name: scale.metadata.name, uid, resourceVersion } };
  };
  const record =
    appliesByForce === undefined
      ? updateRecorder(context, request)
      : applyRecorder(context, request, replicasField, (changed) => (appliesByForce ? new Map() : changed));
  const updated = await updateObject(context, request, submitScaled, mergeWhole, record);
  return { status: 200, body: scaleOf(access, updated) };
}

/** The fields of a workload that a scale request owns. */
const replicasField: FieldSet = nestFieldSet("f:spec", nestFieldSet("f:replicas", new Map()));

function nestFieldSet(element: string, below: FieldSet): FieldSet {
  const node = fieldNode(below.size === 0, below);
  return new Map(node === undefined ? [] : [[element, node]]);
}

function isForced({ query }: ObjectRequest): boolean {
  return booleanOption(query, "force");
}

function parseScale({ name }: ObjectRequest, body: unknown): Scale {
  const named = isPlainObject(body) ? { ...scaleType, ...body } : body;
  const parsed = parseBody(scaleSchema, named);
  if (!parsed.ok) throw ApiError.badRequest(`Scale: ${causesText(parsed.causes)}`);
  const { metadata, spec } = parsed.value;
  if (spec.replicas < 0) {
    const cause = invalid("spec.replicas", spec.replicas, "must be greater than or equal to 0");
    throw ApiError.invalid({ group: "autoscaling", kind: "Scale" }, name, [cause]);
  }
  return { ...parsed.value, metadata: { ...metadata, name: metadata.name || name } };
}

function scaleAccess({ scale }: AnyResource): ScaleAccess<ApiObject> {
  if (scale === undefined) throw ApiError.noSuchPath();
  return scale;
}
