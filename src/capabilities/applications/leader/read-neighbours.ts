/** Reads the objects of a namespace that belong to no application with a record. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { collectionPath } from "#api/resource-path.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import type { AdmissionContext } from "#apiserver/admission/admission.ts";
import { readCollection } from "#apiserver/storage/object-store.ts";
import { isRestorable, limitsPods } from "#capabilities/backups/contract/restorable-objects.ts";
import type { Neighbour } from "../contract/deleted/deleted-application.ts";
import { toManifest } from "./build-record.ts";

/** Whether the object decides what a namespace's pods and users may do. */
export function isGuard(object: { readonly kind: string }): boolean {
  return limitsPods(object) || object.kind === "Role" || object.kind === "RoleBinding";
}

/**
 * The deletion of one application reads only what limits pods, in case its namespace follows later. It reads no roles,
 * which may be revoked by then. `taken` has the uids of the objects that return with an application. Claims return only with their data.
 */
export async function readNeighbours(
  { fleet, listKinds, builtInKinds }: AdmissionContext,
  namespace: string,
  { isWhole, taken }: { readonly isWhole: boolean; readonly taken: ReadonlySet<string | undefined> },
): Promise<Neighbour[]> {
  const kinds = isWhole
    ? [...builtInKinds.stored, ...(await listKinds()).filter(({ isCustom }) => isCustom)]
    : builtInKinds.stored.filter(limitsPods);
  const found: Neighbour[] = [];
  for (const kind of kinds.filter(({ namespaced, kind }) => namespaced && kind !== "PersistentVolumeClaim")) {
    const isWanted = (object: ApiObject) =>
      object.apiVersion.split("/").at(-1) === kind.version && !taken.has(object.metadata.uid) && isRestorable(object);
    for (const { object } of await readCollection(fleet, kind, namespace))
      if (isWanted(object))
        found.push({ path: collectionPath(kind, namespace), object: toManifest(plainObjectSchema.parse(object)) });
  }
  return found;
}
