/** Keeps the garbage collector from deleting objects together with their owners. */
import { pathOfObject } from "#api/api-path.ts";
import { findObject, mergePatch } from "#api/requests/plain-objects.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import type { SendRequest } from "#api/send-request.ts";

/** Removes the references of the `staying` objects to owners that are `going`. Throws `ApiError`. */
export async function releaseObjects(
  send: SendRequest,
  staying: readonly PlainObject[],
  going: readonly PlainObject[],
): Promise<void> {
  const ownsOne = (owner: PlainObject) =>
    staying.some(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === owner.metadata.uid));
  // Its controller would add the references again.
  const retaining = { spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: "Retain" } } };
  for (const set of going.filter((each) => each.kind === "StatefulSet" && ownsOne(each)))
    await mergePatch(send, pathOfObject(set), retaining);
  for (const object of staying) {
    const path = pathOfObject(object);
    const { uid, ownerReferences: owners = [] } = (await findObject(send, path))?.metadata ?? {};
    const ownerReferences = owners.filter((owner) => !going.some(({ metadata }) => metadata.uid === owner.uid));
    if (ownerReferences.length < owners.length) await mergePatch(send, path, { metadata: { uid, ownerReferences } });
  }
}
