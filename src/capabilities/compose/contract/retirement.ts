/**
 * A global service that has left the file is *retired*: its objects get the Project as their controlling owner, and the
 * leader deletes them when no board needs them (`docs/design/compose.md`).
 */

import { z } from "zod";
import { pathOfObject } from "#api/api-path.ts";
import type { OwnerReference } from "#api/meta/object-meta.ts";
import { listObjects, mergePatch } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus, type SendRequest } from "#api/send-request.ts";
import { deviceResourceName } from "#capabilities/devices/contract/device-names.ts";
import { appNameLabel, keptFilesManager } from "./annotations.ts";
import { isProjectObject } from "./seal-project.ts";
import { parseWorkloads, readProjectLabel } from "./workload-data.ts";

/** A Device has no namespace, and so can have no such owner. */
const partKinds = ["Service", "NetworkPolicy", "Secret", "ConfigMap", "Ingress"];

export function referToProject({ apiVersion, kind, metadata: { name = "", uid = "" } }: PlainObject): OwnerReference {
  return { apiVersion, kind, name, uid, controller: true };
}

/**
 * Finds those `leftovers` of a prune that boards may still need, each with the Project that must own it. A Device has none,
 * and stays until a later prune. `wanted` are the objects that the manifests have now.
 */
export async function findStayingObjects(
  send: SendRequest,
  leftovers: readonly PlainObject[],
  wanted: readonly PlainObject[],
): Promise<ReadonlyMap<PlainObject, PlainObject | undefined>> {
  const staying = new Map<PlainObject, PlainObject | undefined>();
  for (const project of wanted.filter(isProjectObject)) {
    const { name, namespace } = project.metadata;
    const isOwn = (object: PlainObject) =>
      readProjectLabel(object) === name && (object.metadata.namespace ?? namespace) === namespace;
    const own = leftovers.filter(isOwn);
    for (const object of chooseRetiring(own, wanted.filter(isOwn))) staying.set(object, project);
    for (const device of await listUsedDevices(send, namespace, own)) staying.set(device, undefined);
  }
  return staying;
}

/** The workloads come last, so that the next apply finishes a retirement that was interrupted. */
function chooseRetiring(leftovers: readonly PlainObject[], wanted: readonly PlainObject[]): PlainObject[] {
  const staying = new Map(parseWorkloads(wanted).map(({ service, object }) => [service, object.kind]));
  // The boards of earlier revisions lack the global service that takes a replicated one's place.
  const workloads = parseWorkloads(leftovers).filter(
    ({ service, object: { kind } }) =>
      kind === "DaemonSet" || (kind === "Deployment" && staying.get(service) === "DaemonSet"),
  );
  const isNeeded = (part: PlainObject) =>
    workloads.some(
      ({ service, object }) =>
        service === part.metadata.labels?.[appNameLabel] &&
        (!staying.has(service) || (object.kind === "Deployment" && balancesOverBoards(part))),
    );
  const taken = new Set(wanted.flatMap(listPublicNames));
  const parts = leftovers.filter(
    (object) =>
      partKinds.includes(object.kind) && isNeeded(object) && !listPublicNames(object).some((name) => taken.has(name)),
  );
  return [...parts, ...workloads.map(({ object }) => object)];
}

/** Whether the object publishes the ports of a replicated service. Those of a global one lead to each board's own pod. */
export function balancesOverBoards(object: object): boolean {
  const { type, internalTrafficPolicy, externalTrafficPolicy } = Object(Object(object).spec);
  return type === "LoadBalancer" && internalTrafficPolicy !== "Local" && externalTrafficPolicy !== "Local";
}

function listDeviceUses({ spec }: PlainObject): string[] {
  return JSON.stringify(spec)
    .split('"')
    .filter((word) => word.startsWith(deviceResourceName("")));
}

const publicSchema = z.object({
  type: z.string().optional(),
  ports: z.array(z.object({ name: z.string().optional() })).default([]),
  rules: z.array(z.object({ host: z.string().default("") })).default([]),
});

/** Lists the hosts of an Ingress, or the published ports of a Service. Only one object can have each of them. */
function listPublicNames({ kind, spec }: PlainObject): string[] {
  if (kind !== "Service" && kind !== "Ingress") return [];
  const { type, ports, rules } = publicSchema.parse(spec);
  return type === "LoadBalancer" ? ports.map(({ name }) => `port ${name}`) : rules.map(({ host }) => `host ${host}`);
}

/** Throws `ApiError`. */
export async function retireObject(send: SendRequest, object: PlainObject, project: PlainObject): Promise<void> {
  const { uid, ownerReferences: others = [] } = object.metadata;
  const metadata = { uid, ownerReferences: [...others, referToProject(project)] };
  await mergePatch(send, pathOfObject(object), { metadata }, { fieldManager: keptFilesManager }).catch(
    ignoreStatus(httpStatus.notFound),
  );
}

/** Lists the Devices among the `leftovers` that the pod of a global service has. */
async function listUsedDevices(
  send: SendRequest,
  namespace: string | undefined,
  leftovers: readonly PlainObject[],
): Promise<PlainObject[]> {
  const devices = leftovers.filter(({ kind }) => kind === "Device");
  const pods = devices.length === 0 ? [] : await listObjects(send, { resource: "pods", namespace });
  const used = pods
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ kind }) => kind === "DaemonSet"))
    .flatMap(listDeviceUses);
  return devices.filter(({ metadata }) => used.includes(deviceResourceName(metadata.name ?? "")));
}
