/** POST to a pod's `binding`: assigns the pod to a board. Only the fleet can assign it to another one later. */

import { ApiError } from "#api/api-error.ts";
import { type Binding, bindingSchema, movedFromAnnotation } from "#api/kinds/binding.ts";
import { isPod } from "#api/kinds/kind-guards.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { withPodCondition } from "#api/kinds/pod-conditions.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { isGated } from "#api/kinds/scheduling-gates.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { ApiStatus } from "#api/meta/status.ts";
import { formatTime } from "#api/meta/time.ts";
import { parseBody } from "#api/parse-object.ts";
import { causesText } from "#api/validation/cause.ts";
import { pathSegment } from "#api/validation/names.ts";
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
  const from = binding.metadata.annotations?.[movedFromAnnotation];
  if (from !== undefined && !request.identity.groups.includes("system:masters"))
    throw ApiError.forbidden(podResource, name, `only the fleet moves a pod: remove ${movedFromAnnotation}`);
  await changeObject(objects, resource, { name, namespace }, writeOptions(request), async (current) => {
    checkPreconditions(resource, current, binding.metadata);
    const pod = current.object;
    if (!isPod(pod)) throw ApiError.badRequest("Binding: only pods can be bound");
    const now = formatTime(clock.now());
    const object = from === undefined ? boundPod(pod, binding, now) : movedPod(pod, from, binding, now);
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

/**
 * Returns a new pod as its binding would leave it, if the request chooses a board. Webhooks and admission policies may
 * want to judge bindings, so in a fleet that has any, the pod stays unbound.
 */
export function bindNewPod(
  { clock, webhooks }: ServerContext,
  { chooseBoard }: VerbRequest,
  object: ApiObject,
): ApiObject {
  if (chooseBoard === undefined || !webhooks.areNone || !isPod(object)) return object;
  const board = chooseBoard(object);
  return board === undefined ? object : withBoard(object, board, formatTime(clock.now()));
}

function parseBinding(body: unknown): Binding {
  const named = typeof body === "object" && body !== null ? { apiVersion: "v1", kind: "Binding", ...body } : body;
  const parsed = parseBody(bindingSchema, named);
  if (!parsed.ok) throw ApiError.badRequest(`Binding: ${causesText(parsed.causes)}`);
  const { kind = "Node", name } = parsed.value.target;
  if (kind !== "Node" || name === undefined) throw ApiError.badRequest("Binding: target: must name a Node");
  return parsed.value;
}

/** Moves a pod, even one that is being deleted. Drops the status that its former board has reported. */
function movedPod(pod: Pod, from: string, { target }: Binding, now: string): Pod {
  const { name } = pod.metadata;
  if (pod.spec.nodeName !== from || isPodFinished(pod))
    throw ApiError.conflict(podResource, name, `pod ${name} does not run on node "${from}"`);
  const { phase, qosClass, conditions = [] } = pod.status;
  const gates = new Set(pod.spec.readinessGates?.map(({ conditionType }) => conditionType));
  const status = { phase, qosClass, conditions: conditions.filter(({ type }) => gates.has(type)) };
  return withBoard({ ...pod, status }, target.name, now);
}

function boundPod(object: Pod, { metadata, target }: Binding, now: string): Pod {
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
  return {
    ...withBoard(object, target.name, now),
    metadata: { ...object.metadata, ...(Object.keys(annotations).length > 0 && { annotations }) },
  };
}

function withBoard(pod: Pod, nodeName: string | undefined, now: string): Pod {
  const conditions = withPodCondition(pod, { type: "PodScheduled", status: "True" }, now);
  return { ...pod, spec: { ...pod.spec, nodeName }, status: { ...pod.status, conditions } };
}
