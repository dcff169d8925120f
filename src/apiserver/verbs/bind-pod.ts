/** POST to a pod's `binding`: assigns the pod to a board, which can happen only once. */

import { ApiError } from "../../api/api-error.ts";
import { type Binding, bindingSchema } from "../../api/kinds/binding.ts";
import { isPod } from "../../api/kinds/kind-guards.ts";
import { type Pod, podResource } from "../../api/kinds/pod.ts";
import { withPodCondition } from "../../api/kinds/pod-conditions.ts";
import { isGated } from "../../api/kinds/scheduling-gates.ts";
import type { ApiObject } from "../../api/meta/object-meta.ts";
import type { ApiStatus } from "../../api/meta/status.ts";
import { formatTime } from "../../api/meta/time.ts";
import { parseBody } from "../../api/parse-object.ts";
import { causesText } from "../../api/validation/cause.ts";
import { pathSegment } from "../../api/validation/names.ts";
import { admit } from "../admission/admit.ts";
import { changeObject } from "../storage/change-object.ts";
import { checkPreconditions } from "./submitted-object.ts";
import type { VerbRequest } from "./verb-context.ts";
import { type ObjectRequest, type ServerContext, toAdmissionRequest, writeOptions } from "./verb-context.ts";

/** Assigns a pod to a board. Throws `ApiError`: 409 if the pod already has one, or is being deleted. */
export async function bindPod(context: ServerContext, request: ObjectRequest): Promise<ApiStatus> {
  const { resource, name, namespace } = request;
  const { objects, clock } = context;
  const binding = parseBinding(request.body);
  await changeObject(objects, resource, { name, namespace }, writeOptions(request), async (current) => {
    checkPreconditions(resource, current, binding.metadata);
    const object = boundPod(current.object, binding, formatTime(clock.nowMs()));
    const bound = toAdmissionRequest(request, {
      operation: "CREATE",
      object,
      oldObject: current.object,
      settle: (next: ApiObject) => next,
    });
    const { complete, ...admitted } = await admit(context, bound, () => {});
    return { type: "put", ...admitted, object: complete(admitted.object) };
  });
  return { kind: "Status", apiVersion: "v1", metadata: {}, status: "Success", code: 201 };
}

/** Handles a POST to `bindings`, the older path. Throws like `bindPod`. */
export function createBinding(context: ServerContext, request: VerbRequest): Promise<ApiStatus> {
  const { name } = parseBinding(request.body).metadata;
  if (name === "" || pathSegment(name) !== undefined)
    throw ApiError.badRequest("Binding: metadata.name: must name a pod");
  return bindPod(context, { ...request, resource: podResource, subresource: "binding", name });
}

function parseBinding(body: unknown): Binding {
  const named = typeof body === "object" && body !== null ? { apiVersion: "v1", kind: "Binding", ...body } : body;
  const parsed = parseBody(bindingSchema, named);
  if (!parsed.ok) throw ApiError.badRequest(`Binding: ${causesText(parsed.causes)}`);
  const { kind = "Node", name } = parsed.value.target;
  if (kind !== "Node" || name === undefined) throw ApiError.badRequest("Binding: target: must name a Node");
  return parsed.value;
}

function boundPod(object: ApiObject, { metadata, target }: Binding, now: string): Pod {
  if (!isPod(object)) throw ApiError.badRequest("Binding: only pods can be bound");
  const { name } = object.metadata;
  if (object.metadata.deletionTimestamp !== undefined) {
    throw ApiError.conflict(podResource, name, `pod ${name} is being deleted, cannot be assigned to a node`);
  }
  if (object.spec.nodeName !== undefined) {
    throw ApiError.conflict(podResource, name, `pod ${name} is already assigned to node "${object.spec.nodeName}"`);
  }
  if (isGated(object)) {
    const why = `pod ${name} has non-empty .spec.schedulingGates, cannot be assigned to a node until they are removed`;
    throw ApiError.conflict(podResource, name, why);
  }
  const annotations = { ...object.metadata.annotations, ...metadata.annotations };
  const conditions = withPodCondition(object, { type: "PodScheduled", status: "True" }, now);
  return {
    ...object,
    metadata: { ...object.metadata, ...(Object.keys(annotations).length > 0 && { annotations }) },
    spec: { ...object.spec, nodeName: target.name },
    status: { ...object.status, conditions },
  };
}
