/** Encodes the fields that an object's creator owns. That is nearly all of them, so no field set is built. */
import { isPlainObject } from "#api/meta/schema.ts";
import { splitValue } from "./divide.ts";
import { elementToText, joinTexts, nodeText } from "./field-set-text.ts";
import type { FieldType } from "./field-type.ts";
import { pathElementForField } from "./path-element.ts";
import { serverMetadata, serverNames } from "./track-apply.ts";

const unownedAtTop: ReadonlySet<string> = new Set(serverNames);
const unownedBesideStatus: ReadonlySet<string> = new Set([...serverNames, "status"]);
/** These objects always exist, whether or not a client sets fields in them. */
const everPresent: ReadonlySet<string> = new Set(["metadata", "spec", "status"]);
const none: ReadonlySet<string> = new Set();

/** Encodes the ownable fields (see `ownableFields`) of a new object. Empty if there are none. */
export function encodeCreatorFields(object: object, type: FieldType, hasStatus: boolean): string {
  const texts: string[] = [];
  for (const name of ownableFieldNames(object, hasStatus ? unownedBesideStatus : unownedAtTop)) {
    const value = (object as Readonly<Record<string, unknown>>)[name];
    const isEver =
      isPlainObject(value) &&
      (everPresent.has(name) || (typeOf(type, name).type !== "atomic" && isAlwaysPresent(type, name)));
    const below = encodeChildFields(value, typeOf(type, name), name === "metadata" ? serverMetadata : none, isEver);
    if (!isEver || below !== "") texts.push(nodeText(elementToText(pathElementForField(name)), !isEver, below));
  }
  return joinTexts(texts);
}

/** Encodes the fields inside `value`; empty if atomic. `isEver`: `value` exists even in an empty object of the kind. */
function encodeChildFields(value: unknown, type: FieldType, unowned = none, isEver = false): string {
  if (typeof value !== "object" || value === null) return "";
  if (isPlainObject(value)) {
    if (type.type !== "struct" && type.type !== "map" && type.type !== "unknown") return "";
    const texts: string[] = [];
    for (const name of ownableFieldNames(value, unowned)) {
      const member = value[name];
      const inner = typeof member === "object" ? typeOf(type, name) : undefined;
      const isThere = isEver && inner !== undefined && inner.type !== "atomic" && isAlwaysPresent(type, name);
      const below = inner === undefined ? "" : encodeChildFields(member, inner, none, isThere);
      if (!isThere || below !== "") texts.push(nodeText(elementToText(pathElementForField(name)), !isThere, below));
    }
    return joinTexts(texts);
  }
  const parts = splitValue(value, type);
  if (parts === undefined) return "";
  const elements = [...parts.keys()].sort();
  return joinTexts(
    elements.map((element) => {
      const part = parts.get(element);
      return nodeText(elementToText(element), true, part === undefined ? "" : encodeChildFields(part.value, part.type));
    }),
  );
}

/** Returns the sorted names of the fields that are set and can be owned. */
function ownableFieldNames(object: object, unowned: ReadonlySet<string>): string[] {
  const names: string[] = [];
  let isSorted = true;
  for (const name of Object.keys(object)) {
    const value: unknown = object[name as keyof typeof object];
    if (value === undefined || value === null || unowned.has(name)) continue;
    isSorted &&= names.length === 0 || name > (names.at(-1) ?? "");
    names.push(name);
  }
  return isSorted ? names : names.sort();
}

function isAlwaysPresent(type: FieldType, name: string): boolean {
  return type.type === "struct" && type.isAlwaysPresent(name);
}

function typeOf(type: FieldType, name: string): FieldType {
  switch (type.type) {
    case "struct":
      return type.field(name);
    case "map":
      return type.values;
    default:
      return type;
  }
}
