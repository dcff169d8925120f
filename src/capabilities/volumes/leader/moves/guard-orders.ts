/** The leader carries out orders with all rights, so whoever gives one needs the rights for each of its steps. */
import { ApiError } from "#api/api-error.ts";
import { isNode, isVolume } from "#api/kinds/kind-guards.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { AdmissionContext, MutatingStep, ObjectAdmissionRequest } from "#apiserver/admission/admission.ts";
import { hasRight, type Right } from "#apiserver/admission/has-right.ts";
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
  const toEvict = { verb: "create", group: "", resource: "pods", subresource: "eviction" };
  const toMove = [{ verb: "patch", group: "", resource: "persistentvolumes" }, ...rightsToStopPods("")];
  await requireRights(context, request, [
    { verb: "list", group: "", resource: "pods" },
    ...(drain.scope === "Volumes" ? [] : [toEvict]),
    ...(drain.scope === "Pods" ? [] : toMove),
  ]);
  if (await maySendArchives(context, request, "")) return node;
  return { ...node, spec: { ...spec, drain: { ...drain, archive: "Never" } } };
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
  await requireRights(context, request, rightsToStopPods(namespace ?? ""));
  const signed = { ...move, by: move.by ?? request.identity.user };
  if (await maySendArchives(context, request, volume.metadata.name))
    return { ...volume, spec: { ...spec, move: signed } };
  if (move.archive === "Always")
    throw ApiError.forbidden(request.resource, request.name, "a move by archive needs the ClusterRole cluster-admin");
  return { ...volume, spec: { ...spec, move: { ...signed, archive: "Never" } } };
}

export function rightsToStopPods(namespace: string): readonly Right[] {
  return [
    { verb: "patch", group: "", resource: "persistentvolumeclaims", namespace },
    { verb: "delete", group: "", resource: "pods", namespace },
  ];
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

export async function maySendArchives(
  { access }: AdmissionContext,
  { identity }: ObjectAdmissionRequest,
  volume: string,
) {
  const { type } = await access.authorizer.authorize(identity, {
    type: "path",
    verb: "post",
    path: volumesPath + volume,
  });
  return type === "allowed";
}
