/**
 * Handles the last-applied-configuration annotation when a user changes from client-side to server-side apply. Old
 * versions of kubectl leave this to the server.
 */
import type { ApiObject } from "../../api/meta/object-meta.ts";
import { isPlainObject } from "../../api/meta/schema.ts";
import { withoutNulls } from "../../api/meta/without-nulls.ts";
import type { AnyResource } from "../../api/resource.ts";
import { compareFields } from "../../api-machinery/managed-fields/compare.ts";
import { difference, emptyFieldSet, type FieldSet, leafNode } from "../../api-machinery/managed-fields/field-set.ts";
import { fieldTypeOf } from "../../api-machinery/managed-fields/field-type.ts";
import { fieldsOf } from "../../api-machinery/managed-fields/fields-of.ts";
import type { JsonObject } from "../../api-machinery/patch/json-value.ts";
import { ownValue } from "../../lib/own-value.ts";

const annotation = "kubectl.kubernetes.io/last-applied-configuration";
/** The field manager of `kubectl apply --server-side`, the only one for which the annotation is handled. */
const kubectl = "kubectl";

const annotationPath: FieldSet = new Map([
  [
    "f:metadata",
    {
      owned: false,
      below: new Map([["f:annotations", { owned: false, below: new Map([[`f:${annotation}`, leafNode]]) }]]),
    },
  ],
]);

/**
 * Fields of other managers that kubectl may take over: those that its client-side apply has set, if they have not
 * changed since.
 */
export function fieldsToTakeOver(resource: AnyResource, live: ApiObject, manager: string): FieldSet {
  const last = manager === kubectl ? lastApplied(live) : undefined;
  if (last === undefined) return emptyFieldSet;
  const type = fieldTypeOf(resource.schema);
  const { changed, removed } = compareFields(live, last, type);
  return difference(difference(fieldsOf(last, type), changed), removed);
}

/** For kubectl, removes the changed fields that it may take over without a conflict. */
export function withoutTakenOver(changed: FieldSet, takenOver: FieldSet, manager: string): FieldSet {
  return manager === kubectl ? difference(difference(changed, takenOver), annotationPath) : changed;
}

/** Updates the last-applied-configuration annotation, so that a later client-side apply still works. */
export function withLastApplied(merged: JsonObject, live: ApiObject, applied: JsonObject, manager: string): JsonObject {
  if (manager !== kubectl || lastApplied(live) === undefined || !isPlainObject(merged["metadata"])) return merged;
  const { metadata } = merged;
  const annotations = isPlainObject(metadata["annotations"]) ? metadata["annotations"] : {};
  const text = `${JSON.stringify(applied)}\n`;
  return { ...merged, metadata: { ...metadata, annotations: { ...annotations, [annotation]: text } } };
}

function lastApplied({ metadata }: ApiObject): JsonObject | undefined {
  const text = ownValue(metadata.annotations, annotation);
  if (text === undefined) return undefined;
  try {
    const clean = withoutNulls(JSON.parse(text));
    return isPlainObject(clean?.value) ? clean.value : undefined;
  } catch {
    return undefined;
  }
}
