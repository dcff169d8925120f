/** Which fields differ between two versions of an object. */
import { isPlainObject } from "#api/meta/schema.ts";
import { ownValue } from "#lib/own-value.ts";
import { sameJson } from "#lib/same-json.ts";
import { splitValue } from "./divide.ts";
import { emptyFieldSet, type FieldNode, type FieldSet, fieldNode, leafNode } from "./field-set.ts";
import type { FieldType, KeyField } from "./field-type.ts";
import { pathElementForField, pathElementForKeys } from "./path-element.ts";

export interface Differences {
  /** Fields that are new or have a new value. */
  readonly changed: FieldSet;
  /** Fields that only the old version has. */
  readonly removed: FieldSet;
}

interface Growing {
  readonly changed: Map<string, FieldNode>;
  readonly removed: Map<string, FieldNode>;
}

/** Compares two versions of an object. Values that both share by reference are skipped. */
export function compareFields(before: unknown, after: unknown, type: FieldType): Differences {
  const found = emptyDifferences();
  compareParts(before, after, type, found);
  return found;
}

const nothing: Growing = emptyDifferences();

function emptyDifferences(): Growing {
  return { changed: new Map(), removed: new Map() };
}

/** Compares the children of two values. Returns false if the values are leaves. */
function compareParts(before: unknown, after: unknown, type: FieldType, found: Growing): boolean {
  if (isPlainObject(before) && isPlainObject(after)) return compareObjects(before, after, type, found);
  if (type.type === "list" && Array.isArray(before) && Array.isArray(after) && sameKeys(before, after, type.keys)) {
    compareByIndex(before, after, type, found);
    return before.length > 0;
  }
  const old = splitValue(before, type);
  const now = splitValue(after, type);
  // A change from a scalar to an object, or back, replaces the whole value.
  if (old === undefined || now === undefined || old.size + now.size === 0) return false;
  for (const [element, part] of now) {
    const known = old.get(element)?.value;
    if (known !== part.value) comparePart(element, known, part.value, part.type, found);
  }
  for (const [element, part] of old) {
    if (!now.has(element)) comparePart(element, part.value, undefined, part.type, found);
  }
  return true;
}

type PlainObject = Readonly<Record<string, unknown>>;

/** A fast path for objects: most fields are unchanged, and are skipped at once. */
function compareObjects(before: PlainObject, after: PlainObject, type: FieldType, found: Growing): boolean {
  if (type.type !== "struct" && type.type !== "map" && type.type !== "unknown") return false;
  let parts = 0;
  for (const name of Object.keys(after)) {
    const old = fieldOf(before, name);
    const now = fieldOf(after, name);
    parts += 1;
    if (old !== now) comparePart(pathElementForField(name), old, now, typeOf(type, name), found);
  }
  for (const name of Object.keys(before)) {
    if (Object.hasOwn(after, name)) continue;
    parts += 1;
    comparePart(pathElementForField(name), fieldOf(before, name), undefined, typeOf(type, name), found);
  }
  return parts > 0;
}

function fieldOf(object: PlainObject, name: string): unknown {
  return ownValue(object, name) ?? undefined;
}

function typeOf(type: Extract<FieldType, { type: "struct" | "map" | "unknown" }>, name: string): FieldType {
  if (type.type === "struct") return type.field(name);
  return type.type === "map" ? type.values : type;
}

/** Whether both lists have the same keys in the same order, so that elements can be compared by index. */
function sameKeys(before: readonly unknown[], after: readonly unknown[], keys: readonly KeyField[]): boolean {
  if (before.length !== after.length) return false;
  return after.every((element, index) => {
    const old = before[index];
    if (!isPlainObject(old) || !isPlainObject(element)) return false;
    return keys.every(({ name }) => {
      const value = ownValue(element, name);
      return value !== undefined && typeof value !== "object" && value === ownValue(old, name);
    });
  });
}

function compareByIndex(
  before: readonly unknown[],
  after: readonly unknown[],
  { keys, element: type }: Extract<FieldType, { type: "list" }>,
  found: Growing,
): void {
  for (const [index, element] of after.entries()) {
    const old = before[index];
    if (old === element) continue;
    const below = emptyDifferences();
    compareParts(old, element, type, below);
    if (below.changed.size + below.removed.size > 0)
      recordDifferences(pathElementForKeys(element, keys) ?? "", false, below, found);
  }
}

/** Records how one child differs. `before` and `after` must not be the same reference. */
function comparePart(element: string, before: unknown, after: unknown, type: FieldType, found: Growing): void {
  if (before === undefined && after === undefined) return;
  if (before === undefined) found.changed.set(element, nodeOfWholeValue(after, type));
  else if (after === undefined) found.removed.set(element, nodeOfWholeValue(before, type));
  else {
    const isPlain = typeof before !== "object" && typeof after !== "object";
    const below = isPlain ? nothing : emptyDifferences();
    const isDivided = !isPlain && compareParts(before, after, type, below);
    const isChanged = !isDivided && (isPlain || !sameJson(before, after));
    recordDifferences(element, isChanged, below, found);
  }
}

function recordDifferences(element: string, isChanged: boolean, below: Growing, found: Growing): void {
  const changed = fieldNode(isChanged, below.changed);
  const removed = fieldNode(false, below.removed);
  if (changed !== undefined) found.changed.set(element, changed);
  if (removed !== undefined) found.removed.set(element, removed);
}

/** Returns the node for an added or removed value, which covers the value and all its children. */
function nodeOfWholeValue(value: unknown, type: FieldType): FieldNode {
  return typeof value === "object" ? { owned: true, below: collectAllFields(value, type) } : leafNode;
}

function collectAllFields(value: unknown, type: FieldType): FieldSet {
  const parts = splitValue(value, type);
  if (parts === undefined || parts.size === 0) return emptyFieldSet;
  const fields = new Map<string, FieldNode>();
  for (const [element, part] of parts) fields.set(element, nodeOfWholeValue(part.value, part.type));
  return fields;
}
