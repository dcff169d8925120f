/**
 * Handles the last-applied-configuration annotation when a user changes from client-side to server-side apply, as
 * Kubernetes' API server does.
 */
import { lastAppliedAnnotation } from "#api/meta/last-applied-annotation.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { withoutNulls } from "#api/meta/without-nulls.ts";
import type { AnyResource } from "#api/resource.ts";
import { compareFields } from "#api-machinery/managed-fields/compare.ts";
import { difference, emptyFieldSet, type FieldSet, leafNode } from "#api-machinery/managed-fields/field-set.ts";
import { fieldTypeOf } from "#api-machinery/managed-fields/field-type.ts";
import { fieldsOf } from "#api-machinery/managed-fields/fields-of.ts";
import { fieldMap, type JsonObject } from "#api-machinery/patch/json-value.ts";
import { ownValue } from "#lib/own-value.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { sameJson } from "#lib/same-json.ts";

/** The field manager of `kubectl apply --server-side`. */
export const kubectlApplier = "kubectl";
/** The field manager of `bramble apply` and of the dashboard. */
export const brambleApplier = "bramble";

export const lastAppliedField: FieldSet = new Map([
  [
    "f:metadata",
    {
      owned: false,
      below: new Map([["f:annotations", { owned: false, below: new Map([[`f:${lastAppliedAnnotation}`, leafNode]]) }]]),
    },
  ],
]);

/**
 * Fields of other managers that kubectl may take over: those that its client-side apply has set, if they have not
 * changed since.
 */
export function fieldsToTakeOver(resource: AnyResource, live: ApiObject, manager: string): FieldSet {
  const last = manager === kubectlApplier ? readLastApplied(live) : undefined;
  if (last === undefined) return emptyFieldSet;
  const type = fieldTypeOf(resource.schema);
  const { changed, removed } = compareFields(live, last, type);
  return difference(difference(fieldsOf(last, type), changed), removed);
}

/** For kubectl, removes the changed fields that it may take over without a conflict. */
export function withoutTakenOver(changed: FieldSet, takenOver: FieldSet, manager: string): FieldSet {
  return manager === kubectlApplier ? difference(difference(changed, takenOver), lastAppliedField) : changed;
}

/** Updates the last-applied-configuration annotation if the object has one, so that a later client-side apply still works. */
export function withLastApplied(merged: JsonObject, live: ApiObject, applied: JsonObject, manager: string): JsonObject {
  const last = manager === kubectlApplier || manager === brambleApplier ? readLastApplied(live) : undefined;
  if (last === undefined || !isPlainObject(merged["metadata"])) return merged;
  const { metadata } = merged;
  const annotations = isPlainObject(metadata["annotations"]) ? metadata["annotations"] : {};
  const manifest = withoutOwnAnnotation(applied);
  const text = sameJson(last, manifest)
    ? ownValue(live.metadata.annotations, lastAppliedAnnotation)
    : `${JSON.stringify(manifest)}\n`;
  return { ...merged, metadata: { ...metadata, annotations: { ...annotations, [lastAppliedAnnotation]: text } } };
}

/** Returns the manifest in an object's annotation; undefined if there is none, or if it cannot be read. */
export function readLastApplied(object: unknown): JsonObject | undefined {
  const text = fieldMap(fieldMap(fieldMap(object).get("metadata")).get("annotations")).get(lastAppliedAnnotation);
  const clean = typeof text === "string" ? withoutNulls(parseJsonOrUndefined(text)) : undefined;
  return isPlainObject(clean?.value) ? withoutOwnAnnotation(clean.value) : undefined;
}

/** Also removes the empty map of annotations that kubectl adds to a manifest without any. */
function withoutOwnAnnotation(manifest: JsonObject): JsonObject {
  const metadata = fieldMap(manifest["metadata"]);
  const annotations = fieldMap(metadata.get("annotations"));
  annotations.delete(lastAppliedAnnotation);
  if (annotations.size === 0) metadata.delete("annotations");
  else metadata.set("annotations", Object.fromEntries(annotations));
  return { ...manifest, metadata: Object.fromEntries(metadata) };
}
