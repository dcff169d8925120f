/** Splits a value into its fields or elements, according to its type. */
import { isPlainObject } from "#api/meta/schema.ts";
import type { FieldType } from "./field-type.ts";
import { pathElementForField, pathElementForKeys, pathElementForValue, pathText } from "./path-element.ts";

export interface Part {
  readonly value: unknown;
  readonly type: FieldType;
  /** True for a named schema field, false for a map entry or list element. Managers own only a named field's content. */
  readonly isNamed: boolean;
}

/** Returns a value's children by path element, without unset fields. Undefined for an atomic value. */
export function splitValue(value: unknown, type: FieldType): ReadonlyMap<string, Part> | undefined {
  switch (type.type) {
    case "atomic":
      return undefined;
    case "struct":
      return isPlainObject(value) ? splitObject(value, (name) => type.field(name), true) : undefined;
    case "map":
      return isPlainObject(value) ? splitObject(value, () => type.values, false) : undefined;
    case "unknown":
      return isPlainObject(value) ? splitObject(value, () => type, false) : undefined;
    case "set":
      return Array.isArray(value) ? splitSet(value) : undefined;
    case "list":
      return Array.isArray(value) ? splitList(value, type) : undefined;
  }
}

function splitObject(
  object: Readonly<Record<string, unknown>>,
  typeOf: (name: string) => FieldType,
  isNamed: boolean,
): ReadonlyMap<string, Part> {
  const parts = new Map<string, Part>();
  for (const [name, value] of Object.entries(object)) {
    if (value !== undefined && value !== null)
      parts.set(pathElementForField(name), { value, type: typeOf(name), isNamed });
  }
  return parts;
}

const atomic: FieldType = { type: "atomic" };

function splitSet(list: readonly unknown[]): ReadonlyMap<string, Part> {
  return new Map(list.map((value) => [pathElementForValue(value), { value, type: atomic, isNamed: false }]));
}

/** If keys repeat, the last element wins. If an element has none of the keys, the list is atomic. */
function splitList(
  list: readonly unknown[],
  { keys, element: type }: Extract<FieldType, { type: "list" }>,
): ReadonlyMap<string, Part> | undefined {
  const parts = new Map<string, Part>();
  for (const value of list) {
    const element = pathElementForKeys(value, keys);
    if (element === undefined) return undefined;
    parts.set(element, { value, type, isNamed: false });
  }
  return parts;
}

/** Returns the path of the first list with a duplicate element; such a list cannot be applied. */
export function findDuplicate(value: unknown, type: FieldType, path: readonly string[] = []): string | undefined {
  const parts = splitValue(value, type);
  if (parts === undefined) return undefined;
  if (Array.isArray(value) && parts.size < value.length) return pathText(path);
  for (const [element, part] of parts) {
    const found = findDuplicate(part.value, part.type, [...path, element]);
    if (found !== undefined) return found;
  }
  return undefined;
}
