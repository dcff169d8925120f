/** Applies the results of a MutatingAdmissionPolicy's expressions to an object. */
import { isPlainObject } from "#api/meta/schema.ts";
import type { AnyResource } from "#api/resource.ts";
import { unknownFields } from "#api/unknown-fields.ts";
import { sameJson } from "#lib/same-json.ts";
import { findDuplicate, splitValue } from "../managed-fields/divide.ts";
import { type FieldType, fieldTypeOf } from "../managed-fields/field-type.ts";
import { mergeApplied } from "../managed-fields/merge.ts";
import { pathText } from "../managed-fields/path-element.ts";
import { applyJsonPatch } from "../patch/json-patch.ts";
import { celToJson, TypedObject } from "./functions/patches.ts";

/**
 * Merges an `Object{…}` into `object`, as server-side apply does. Throws if that is impossible. An atomic list or map
 * can be added but not changed, because it would lose its current content.
 */
export function applyTypedObject(object: object, value: unknown, { schema }: Pick<AnyResource, "schema">): unknown {
  if (!(value instanceof TypedObject)) throw new Error("must evaluate to Object");
  const applied = celToJson(value, "Object");
  const [unknown] = unknownFields(schema, applied);
  if (unknown !== undefined) {
    const why = `failed to convert patch object to typed object: .${unknown}: field not declared in schema`;
    throw new Error(`error applying patch: ${why}`);
  }
  const type = fieldTypeOf(schema);
  const duplicate = findDuplicate(applied, type);
  if (duplicate !== undefined) throw new Error(`error applying patch: ${duplicate}: duplicate entries for key`);
  const replaced = findChangedAtomics(object, applied, type, []);
  if (replaced.length > 0) {
    const why = `may not mutate atomic arrays, maps or structs: ${replaced.join(", ")}`;
    throw new Error(`error applying patch: invalid ApplyConfiguration: ${why}`);
  }
  return mergeApplied(object, applied, type);
}

/** Returns the paths of existing atomic lists and maps that the patch would change. */
function findChangedAtomics(live: unknown, applied: unknown, type: FieldType, path: readonly string[]): string[] {
  if (live === undefined || live === null || typeof applied !== "object" || applied === null) return [];
  const old = splitValue(live, type);
  const now = splitValue(applied, type);
  if (old === undefined || now === undefined) return sameJson(live, applied) ? [] : [pathText(path)];
  return Array.from(now).flatMap(([element, part]) =>
    findChangedAtomics(old.get(element)?.value, part.value, part.type, [...path, element]),
  );
}

/** Applies a list of `JSONPatch{…}`. If a `test` operation fails, returns the object unchanged; other errors throw. */
export function applyTypedPatch(object: object, value: unknown): unknown {
  if (!Array.isArray(value)) throw new Error("must evaluate to list(JSONPatch)");
  const operations = value.map((operation: unknown) => {
    if (!(operation instanceof TypedObject) || operation.type !== "JSONPatch")
      throw new Error("type mismatch: the expression should evaluate to array of JSONPatch");
    const { value: given, ...rest } = operation.fields;
    const type = given instanceof TypedObject ? given.type : typeOfElements(given);
    return { ...rest, ...(given !== undefined && { value: celToJson(given, type) }) };
  });
  return applyJsonPatch({ ...object }, operations, { skipsIfTestFails: true });
}

/** Returns the type name of the objects in a list or map. */
function typeOfElements(value: unknown): string {
  const elements = Array.isArray(value) ? value : isPlainObject(value) ? Object.values(value) : [];
  return elements.find((element) => element instanceof TypedObject)?.type ?? "Object";
}
