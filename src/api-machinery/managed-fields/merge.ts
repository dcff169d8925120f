/** Merges an applied configuration into the live object, and removes the fields that are no longer applied. */
import { isPlainObject } from "#api/meta/schema.ts";
import { orderElements } from "../patch/element-order.ts";
import { fieldMap } from "../patch/json-value.ts";
import { splitValue } from "./divide.ts";
import { emptyFieldSet, type FieldSet } from "./field-set.ts";
import type { FieldType } from "./field-type.ts";
import { pathElementForKeys, pathElementForValue } from "./path-element.ts";

/** Returns `live` with `applied` merged into it. Neither argument is changed. */
export function mergeApplied(live: unknown, applied: unknown, type: FieldType): unknown {
  const old = splitValue(live, type);
  const now = splitValue(applied, type);
  if (old === undefined || now === undefined) return applied;
  if (Array.isArray(live) && Array.isArray(applied)) return mergeLists(live, applied, type);
  const merged = fieldMap(live);
  for (const [element, part] of now) {
    const name = element.slice(2);
    merged.set(name, mergeApplied(old.get(element)?.value, part.value, part.type));
  }
  return Object.fromEntries(merged);
}

/** Merges two lists. Applied elements get the applier's order; the others keep their positions. */
function mergeLists(live: readonly unknown[], applied: readonly unknown[], type: FieldType): unknown[] {
  const identityOf = (element: unknown) => elementIdentity(element, type);
  const appliedById = new Map(applied.map((element) => [identityOf(element), element]));
  const present = new Set(live.map(identityOf));
  const elementType = type.type === "list" ? type.element : type;
  const merged = live.map((element) => {
    const desired = appliedById.get(identityOf(element));
    return desired === undefined ? element : mergeApplied(element, desired, elementType);
  });
  for (const [name, element] of appliedById) if (!present.has(name)) merged.push(element);
  return orderElements(merged, [...appliedById.keys()], [...present], identityOf, "last");
}

function elementIdentity(element: unknown, type: FieldType): string {
  if (type.type === "list") return pathElementForKeys(element, type.keys) ?? "";
  return pathElementForValue(element);
}

/**
 * Removes the fields that are in `last` and not in `kept`: those that the applier applied before, does not apply now,
 * and no other manager owns. An element is removed with its content, unless a manager owns part of that.
 */
export function prune(value: unknown, type: FieldType, last: FieldSet, kept: FieldSet): unknown {
  const parts = splitValue(value, type);
  if (parts === undefined || last.size === 0) return value;
  const gone = new Set<string>();
  const pruned = new Map<string, unknown>();
  for (const [element, node] of last) {
    const part = parts.get(element);
    if (part === undefined) continue;
    const claim = kept.get(element);
    // A field set omits a named field that holds an object, and lists only the fields inside it.
    if (claim === undefined && (node.owned || part.isNamed)) gone.add(element);
    else pruned.set(element, prune(part.value, part.type, node.below, claim?.below ?? emptyFieldSet));
  }
  if (Array.isArray(value)) return pruneList(value, type, gone, pruned);
  const entries = isPlainObject(value) ? Object.entries(value) : [];
  return Object.fromEntries(
    entries
      .filter(([name]) => !gone.has(`f:${name}`))
      .map(([name, field]) => [name, pruned.has(`f:${name}`) ? pruned.get(`f:${name}`) : field]),
  );
}

function pruneList(
  list: readonly unknown[],
  type: FieldType,
  gone: ReadonlySet<string>,
  pruned: ReadonlyMap<string, unknown>,
): unknown[] {
  return list
    .filter((element) => !gone.has(elementIdentity(element, type)))
    .map((element) => {
      const name = elementIdentity(element, type);
      return pruned.has(name) ? withKeysOf(element, pruned.get(name), type) : element;
    });
}

/** An element that stays for the sake of another manager's fields keeps the keys that identify it. */
function withKeysOf(element: unknown, pruned: unknown, type: FieldType): unknown {
  if (type.type !== "list" || !isPlainObject(element) || !isPlainObject(pruned)) return pruned;
  const isKey = ([name]: [string, unknown]) => type.keys.some((key) => key.name === name);
  return { ...Object.fromEntries(Object.entries(element).filter(isKey)), ...pruned };
}
