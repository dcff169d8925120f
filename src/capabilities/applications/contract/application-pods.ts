/** Finds the pods of an application among the objects that were read with it. */

import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { ReadApplication } from "./read-application.ts";

export function listPodsOf({ objects }: ReadApplication, workloads: readonly PlainObject[]): readonly PlainObject[] {
  const isOwnedBy = ({ metadata }: PlainObject, owners: readonly PlainObject[]) =>
    owners.some((owner) => metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid));
  const owners = [...workloads, ...objects.filter((object) => isOwnedBy(object, workloads))];
  return objects.filter((object) => object.kind === "Pod" && isOwnedBy(object, owners));
}
