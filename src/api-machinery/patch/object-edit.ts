/** A person's edit of an object as a patch, for `bramble edit` and the dashboard's editor. */
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { sameJson } from "#lib/same-json.ts";
import { buildMergePatch } from "./build-merge-patch.ts";
import type { JsonObject } from "./json-value.ts";
import { applyMergePatch } from "./merge-patch.ts";

/** Returns the object without the fields that only the fleet writes. */
export function toEditable({ status: _status, metadata, ...rest }: PlainObject): PlainObject {
  const { managedFields: _m, resourceVersion: _r, generation: _g, uid: _u, creationTimestamp: _c, ...own } = metadata;
  return { ...rest, metadata: own };
}

/** Whether `patch` of `original` changes a field that `current` has changed in another way. A list is one field. */
export function isEditInConflict(original: JsonObject, patch: JsonObject, current: JsonObject): boolean {
  // Two changes are independent if their order does not matter.
  const meanwhile = buildMergePatch(original, current);
  return !sameJson(applyMergePatch(current, patch), applyMergePatch(applyMergePatch(original, patch), meanwhile));
}
