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
import { type DataWorkload, parseWorkloads } from "./workload-data.ts";

/** A Device has no namespace, and so can have no such owner. */
const partKinds = ["Service", "NetworkPolicy", "Secret", "ConfigMap", "Ingress"];

export function isRetired({ metadata }: PlainObject): boolean {
  return metadata.ownerReferences?.some(({ kind, controller }) => controller && kind === "Project") === true;
}

export function referToProject({ apiVersion, kind, metadata: { name = "", uid = "" } }: PlainObject): OwnerReference {
  return { apiVersion, kind, name, uid, controller: true };
}

/**
 * Chooses those of a project's `leftovers` that boards may still need. `wanted` are the objects that it has now. The
 * workloads come last, so that the next apply finishes a retirement that was interrupted.
 */
export function chooseRetiring(leftovers: readonly PlainObject[], wanted: readonly PlainObject[]): PlainObject[] {
  const staying = new Map(parseWorkloads(wanted).map(({ service, object }) => [service, object.kind]));
  // The boards of earlier revisions lack the global service that takes a replicated one's place.
  const workloads = parseWorkloads(leftovers).filter(
    (each) =>
      each.object.kind === "DaemonSet" ||
      (each.object.kind === "Deployment" && staying.get(each.service) === "DaemonSet" && !occupiesBoard(each)),
  );
  const gone = new Set<string | undefined>(
    workloads.map(({ service }) => service).filter((name) => !staying.has(name)),
  );
  const taken = new Set(wanted.flatMap(listPublicNames));
  const parts = leftovers.filter(
    (object) =>
      partKinds.includes(object.kind) &&
      gone.has(object.metadata.labels?.[appNameLabel]) &&
      !listPublicNames(object).some((name) => taken.has(name)),
  );
  return [...parts, ...workloads.map(({ object }) => object)];
}

/** Whether its pod would keep the service that replaces it from starting on the same board. */
function occupiesBoard({ object }: DataWorkload): boolean {
  return /"(hostPort|hostNetwork|hostPath)":/.test(JSON.stringify(object["spec"])) || listDeviceUses(object).length > 0;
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

/** Lists the Devices among the `leftovers` that the pod of a global service has. A later apply prunes them. */
export async function listUsedDevices(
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
