/** The leader carries out orders with all rights, so admission limits each order to what its user may do. */

import { ApiError } from "#api/api-error.ts";
import { planDrain } from "#api/drain-plan.ts";
import { isNode, isPod, isVolume } from "#api/kinds/kind-guards.ts";
import type { Node } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import { boardLabel } from "#api/volume-names.ts";
import type { AdmissionContext, MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { hasRight, type Right } from "#apiserver/admission/has-right.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { sameJson } from "#lib/same-json.ts";
import { volumesPath } from "../../contract/volume-copy.ts";

/** A new object loses its order: it comes from a saved manifest, and the order is of another time. */
export const guardOrders: MutatingStep = (context, request) => {
  const { object, oldObject } = request;
  if (isNode(object) && object.spec.drain !== undefined)
    return guardDrain(context, request, object, oldObject && isNode(oldObject) ? oldObject : undefined);
  if (isVolume(object) && object.spec.move !== undefined)
    return guardMove(context, request, object, oldObject && isVolume(oldObject) ? oldObject : undefined);
  return object;
};

async function guardDrain(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  node: Node,
  before: Node | undefined,
): Promise<Node> {
  const { drain, ...spec } = node.spec;
  // An uncordon ends the order at once, so that a new cordon does not continue the drain.
  if (drain === undefined || before === undefined || spec.unschedulable !== true) return { ...node, spec };
  if (sameJson(drain, before.spec.drain)) return node;
  await requireRights(context, request, [{ verb: "list", group: "", resource: "pods" }]);
  const { name } = node.metadata;
  if (drain.scope !== "Volumes" && !(await hasRight(context, request, rightToEvict(""))))
    await requireRights(context, request, (await listNamespacesToEvict(context, name)).map(rightToEvict));
  if (drain.scope === "Pods") return node;
  const toMove = [rightToPatchVolumes, rightToHold(""), rightToStopPods("")];
  if (drain.scope === "All" && !(await hasRights(context, request, toMove)) && !(await hasVolumes(context, name)))
    return { ...node, spec: { ...spec, drain: { ...drain, scope: "Pods" } } };
  await requireRights(context, request, toMove);
  return node;
}

/** A board that is cordoned gets no further pods. */
async function listNamespacesToEvict({ fleet }: AdmissionContext, board: string): Promise<readonly string[]> {
  const all = (await readCollection(fleet, podResource, undefined)).map(({ object }) => object).filter(isPod);
  const pods = all.filter(({ spec }) => spec.nodeName === board);
  const { evict } = planDrain(pods, { force: true, deleteEmptydirData: true, ignoreDaemonsets: true });
  return [...new Set(evict.map(({ metadata }) => metadata.namespace ?? ""))];
}

async function hasVolumes({ fleet }: AdmissionContext, board: string): Promise<boolean> {
  const volumes = await readCollection(fleet, persistentVolumeResource, undefined);
  return volumes.some(({ object }) => object.metadata.labels?.[boardLabel] === board);
}

async function guardMove(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  volume: PersistentVolume,
  before: PersistentVolume | undefined,
): Promise<PersistentVolume> {
  const { move, ...spec } = volume.spec;
  if (move === undefined || before === undefined) return { ...volume, spec };
  const namespace = spec.claimRef?.namespace;
  if (sameJson(move, before.spec.move) && namespace === before.spec.claimRef?.namespace) return volume;
  await requireRights(context, request, [rightToHold(namespace ?? "")]);
  const path = { type: "path", verb: "post", path: volumesPath + volume.metadata.name } as const;
  if (
    move.archive === "Always" &&
    (await context.access.authorizer.authorize(request.identity, path)).type !== "allowed"
  )
    throw ApiError.forbidden(request.resource, request.name, "a move by archive needs the ClusterRole cluster-admin");
  const mayStop = await hasRight(context, request, rightToStopPods(namespace ?? ""));
  const signed = { ...move, by: move.by ?? request.identity.user };
  return { ...volume, spec: { ...spec, move: mayStop ? signed : { ...signed, paused: true, drain: undefined } } };
}

export const rightToPatchVolumes: Right = { verb: "patch", group: "", resource: "persistentvolumes" };

export function rightToHold(namespace: string): Right {
  return { verb: "patch", group: "", resource: "persistentvolumeclaims", namespace };
}

export function rightToStopPods(namespace: string): Right {
  return { verb: "delete", group: "", resource: "pods", namespace };
}

function rightToEvict(namespace: string): Right {
  return { verb: "create", group: "", resource: "pods", subresource: "eviction", namespace };
}

async function hasRights(context: AdmissionContext, request: ObjectAdmissionRequest, rights: readonly Right[]) {
  return !(await Promise.all(rights.map((right) => hasRight(context, request, right)))).includes(false);
}

export async function requireRights(
  context: AdmissionContext,
  request: ObjectAdmissionRequest,
  rights: readonly Right[],
) {
  for (const right of rights) {
    if (await hasRight(context, request, right)) continue;
    const resource = [right.resource, right.subresource].filter(Boolean).join("/");
    const place = right.namespace ? `the namespace ${right.namespace}` : "the whole fleet";
    const why = `this order needs the right to ${right.verb} ${resource} in ${place}`;
    throw ApiError.forbidden(request.resource, request.name, why);
  }
}
