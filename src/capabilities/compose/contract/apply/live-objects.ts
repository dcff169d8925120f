/** Reads the live objects that a project must fit in with. */

import { apiPath, pathOfObject, resourceOfKind } from "#api/api-path.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { findObject, listObjects } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { httpStatus, ignoreStatus } from "#api/send-request.ts";
import type { RequestSession } from "#api/typed-requests.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { listMovedConfigMaps } from "#migrations/contract/moved-variables.ts";
import type { Converted } from "../convert/convert-project.ts";
import { possibleClaimNames } from "../separate-project.ts";
import { isClaimObject, workloadKinds } from "../workload-data.ts";

const requestsAtOnce = 8;

/** Returns the claims and workloads of the namespace, their ConfigMaps of variables, and the objects with the names of the project's. */
export async function readLiveObjects(session: RequestSession, project: Converted): Promise<PlainObject[]> {
  const listed = await listClaimsAndWorkloads(session, project);
  const others = project.objects
    .map(({ object }) => object)
    .filter(({ kind }) => kind !== "Namespace" && !listed.some((each) => each.kind === kind));
  const moved = listed.flatMap(listMovedConfigMaps);
  return [...listed, ...(await fetchLiveObjects(session, [...others, ...moved]))];
}

/** Fetches the live versions of the objects. Leaves out those that do not exist, or that the user may not read. */
export async function fetchLiveObjects(
  session: RequestSession,
  objects: readonly PlainObject[],
): Promise<PlainObject[]> {
  const found = new Map<PlainObject, PlainObject | undefined>();
  await inParallel(objects, requestsAtOnce, async (object) => {
    found.set(object, await ignoreForbidden(findObject(session.request, pathOfObject(object))));
  });
  return objects.flatMap((object) => found.get(object) ?? []);
}

/** Lists the objects of a built-in kind. Devices are in no namespace. */
export function listKind(
  session: RequestSession,
  kind: string,
  namespace: string | undefined,
  labelSelector = "",
): Promise<readonly PlainObject[]> {
  const place = { resource: resourceOfKind(kind), namespace: kind === "Device" ? undefined : namespace };
  return listObjects(session.request, place, labelSelector === "" ? {} : { labelSelector });
}

/** Lists pods without their schema, which is too large for the dashboard. Empty if the user may not list them. */
export async function listVisiblePods(session: RequestSession, namespace: string, labelSelector = "") {
  const pods: readonly unknown[] = (await ignoreForbidden(listKind(session, "Pod", namespace, labelSelector))) ?? [];
  return pods as readonly Pod[];
}

async function listClaimsAndWorkloads(session: RequestSession, project: Converted): Promise<PlainObject[]> {
  const list = (kind: string) => ignoreForbidden(listKind(session, kind, project.namespace));
  const lists = await Promise.all([
    list("PersistentVolumeClaim").then((claims) => claims ?? fetchClaimsByName(session, project)),
    ...Array.from(workloadKinds.keys(), list),
  ]);
  return lists.flatMap((items) => items ?? []);
}

/** Gets the claims one by one, for an account that may get claims but not list them. */
async function fetchClaimsByName(
  session: RequestSession,
  { namespace, key, objects }: Converted,
): Promise<PlainObject[]> {
  const names = objects
    .filter(({ object }) => isClaimObject(object))
    .flatMap(({ object }) => possibleClaimNames(object.metadata.name ?? "", key));
  const claims = await Promise.all(
    Array.from(new Set(names), (name) =>
      findObject(session.request, apiPath({ resource: "persistentvolumeclaims", namespace, name })),
    ),
  );
  return claims.flatMap((claim) => claim ?? []);
}

export function ignoreForbidden<T>(request: Promise<T>): Promise<T | undefined> {
  return request.catch(ignoreStatus(httpStatus.forbidden));
}
