/** The elements of field paths, in the notation of FieldsV1 and as messages show them. */
import { isPlainObject } from "#api/meta/schema.ts";
import { canonicalJson } from "#lib/canonical-json.ts";
import { ownValue } from "#lib/own-value.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import type { KeyField } from "./field-type.ts";

/** Limits the cache of path elements: a kind's field names repeat, but map keys are unlimited in number. */
const elementsMax = 4_096;
const elements = new Map<string, string>();

export function pathElementForField(name: string): string {
  const known = elements.get(name);
  if (known !== undefined) return known;
  const element = `f:${name}`;
  if (elements.size < elementsMax) elements.set(name, element);
  return element;
}

export function pathElementForValue(value: unknown): string {
  return `v:${canonicalJson(value)}`;
}

/** Returns the `k:{…}` path element of a list element; undefined if it has no key. `keys` must be sorted. */
export function pathElementForKeys(element: unknown, keys: readonly KeyField[]): string | undefined {
  if (!isPlainObject(element)) return undefined;
  let json = "";
  for (const { name, initial } of keys) {
    const value = ownValue(element, name) ?? initial;
    if (value !== undefined) json += `${json === "" ? "" : ","}${JSON.stringify(name)}:${canonicalJson(value)}`;
  }
  return json === "" ? undefined : `k:{${json}}`;
}

/** Formats a path for messages: `.spec.containers[name="main"].image`. */
export function pathText(path: readonly string[]): string {
  return path.map(elementText).join("");
}

function elementText(element: string): string {
  const rest = element.slice(2);
  switch (element.slice(0, 2)) {
    case "f:":
      return `.${rest}`;
    case "k:":
      return `[${keyText(rest)}]`;
    case "v:":
      return `[=${rest}]`;
    default:
      return `[${rest}]`;
  }
}

function keyText(json: string): string {
  const keys: unknown = JSON.parse(json);
  if (!isPlainObject(keys)) return json;
  return Object.entries(keys)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(",");
}

/** Parses a path element and normalizes its JSON. Returns undefined if it is invalid. */
export function readElement(text: string): string | undefined {
  const rest = text.slice(2);
  switch (text.slice(0, 2)) {
    case "f:":
      return text;
    case "i:":
      return /^-?\d{1,10}$/.test(rest) ? text : undefined;
    case "k:": {
      const keys = parseJsonOrUndefined(rest);
      return isPlainObject(keys) ? `k:${canonicalJson(keys)}` : undefined;
    }
    case "v:": {
      const value = parseJsonOrUndefined(rest);
      return value === undefined ? undefined : pathElementForValue(value);
    }
    default:
      return undefined;
  }
}
