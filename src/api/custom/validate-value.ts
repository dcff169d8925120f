/** Validates a value against the JSON Schema of its custom kind, with Kubernetes' messages. */

import { RE2JS } from "re2js";
import { memoizeByText } from "#lib/memoize-by-text.ts";
import { sameJson } from "#lib/same-json.ts";
import { isPlainObject } from "../meta/schema.ts";
import {
  type Cause,
  duplicate,
  invalid,
  notSupported,
  required,
  tooLong,
  tooMany,
  typeInvalid,
} from "../validation/cause.ts";
import { patternSize, patternSizeMax } from "../validation/pattern-size.ts";
import { hasFormat } from "../validation/text-format.ts";
import type { StructuralSchema } from "./structural-schema.ts";

/** The maximum number of errors to report. */
const causesMax = 100;

export function validateValue(schema: StructuralSchema, value: unknown, path: string): Cause[] {
  if (value === null && schema.nullable === true) return [];
  const type = validateType(schema, value, path);
  if (type !== undefined) return [type];
  const causes = [...validateScalar(schema, value, path), ...validateChildren(schema, value, path)];
  return [...causes, ...validateCombinators(schema, value, path)].slice(0, causesMax);
}

function formatBodyMessage(path: string, what: string): string {
  return `${path} in body ${what}`;
}

function validateType(schema: StructuralSchema, value: unknown, path: string): Cause | undefined {
  const isEither = schema["x-kubernetes-int-or-string"] === true;
  const { type } = schema;
  const actual = jsonTypeName(value);
  const fits = isEither
    ? actual === "integer" || actual === "string"
    : type === undefined || type === actual || (type === "number" && actual === "integer");
  if (fits) return undefined;
  const wanted = isEither ? "integer,string" : type;
  return typeInvalid(path, actual, formatBodyMessage(path, `must be of type ${wanted}: "${actual}"`));
}

function jsonTypeName(value: unknown): string {
  if (value === null) return "null";
  if (Array.isArray(value)) return "array";
  if (typeof value === "number") return Number.isInteger(value) ? "integer" : "number";
  return typeof value;
}

function validateScalar(schema: StructuralSchema, value: unknown, path: string): Cause[] {
  const causes: Cause[] = [];
  if (schema.enum !== undefined && !schema.enum.some((allowed) => sameJson(allowed, value)))
    causes.push(notSupported(path, value, schema.enum));
  if (typeof value === "number") causes.push(...validateNumber(schema, value, path));
  if (typeof value === "string") causes.push(...validateString(schema, value, path));
  return causes;
}

function validateNumber(schema: StructuralSchema, value: number, path: string): Cause[] {
  const { minimum, maximum, exclusiveMinimum = false, exclusiveMaximum = false, multipleOf } = schema;
  const causes: Cause[] = [];
  const refuse = (what: string) => causes.push(invalid(path, value, formatBodyMessage(path, what)));
  if (minimum !== undefined && (exclusiveMinimum ? value <= minimum : value < minimum))
    refuse(`should be greater than ${exclusiveMinimum ? "" : "or equal to "}${minimum}`);
  if (maximum !== undefined && (exclusiveMaximum ? value >= maximum : value > maximum))
    refuse(`should be less than ${exclusiveMaximum ? "" : "or equal to "}${maximum}`);
  if (multipleOf !== undefined && !Number.isInteger(value / multipleOf))
    refuse(`should be a multiple of ${multipleOf}`);
  return causes;
}

function validateString(schema: StructuralSchema, value: string, path: string): Cause[] {
  const { minLength = 0, maxLength = Number.POSITIVE_INFINITY, pattern, format } = schema;
  const causes: Cause[] = [];
  const length = minLength === 0 && value.length <= maxLength ? 0 : Array.from(value).length;
  if (length < minLength)
    causes.push(invalid(path, value, formatBodyMessage(path, `should be at least ${minLength} chars long`)));
  if (length > maxLength) causes.push(tooLong(path, maxLength));
  if (pattern !== undefined) causes.push(...validateMatch(pattern, value, path));
  if (format !== undefined && !hasFormat(format, value))
    causes.push(
      typeInvalid(path, value, formatBodyMessage(path, `must be of type ${format}: ${JSON.stringify(value)}`)),
    );
  return causes;
}

/** Limit on a text's length times its pattern's size. It allows 1 MB of base64 with the usual pattern for it. */
const matchStepsMax = 50_000_000;

const compiled = memoizeByText(
  (pattern) => ({ expression: RE2JS.compile(pattern), size: Math.min(patternSize(pattern), patternSizeMax) }),
  { keptMax: 1000 },
);

/** Matches with RE2, because patterns are untrusted and RE2 runs in linear time for any pattern. */
function validateMatch(pattern: string, value: string, path: string): Cause[] {
  const { expression, size } = compiled(pattern);
  if (value.length * size > matchStepsMax) return [tooLong(path, Math.floor(matchStepsMax / size))];
  if (expression.matcher(value).find()) return [];
  return [invalid(path, value, formatBodyMessage(path, `should match '${pattern}'`))];
}

/** Whether RE2 supports a pattern. */
export function isValidPattern(pattern: string): boolean {
  try {
    RE2JS.compile(pattern);
    return true;
  } catch {
    return false;
  }
}

function validateChildren(schema: StructuralSchema, value: unknown, path: string): Cause[] {
  if (Array.isArray(value)) return validateArray(schema, value, path);
  if (!isPlainObject(value)) return [];
  const { properties = {}, additionalProperties, minProperties = 0, maxProperties } = schema;
  const at = (name: string) => (path === "" ? name : `${path}.${name}`);
  const isEmbedded = schema["x-kubernetes-embedded-resource"] === true;
  const needed = new Set([...(isEmbedded ? ["apiVersion", "kind"] : []), ...(schema.required ?? [])]);
  const causes = [...needed].filter((name) => !Object.hasOwn(value, name)).map((name) => required(at(name)));
  const names = Object.keys(value);
  if (names.length < minProperties)
    causes.push(invalid(path, value, formatBodyMessage(path, `should have at least ${minProperties} properties`)));
  if (maxProperties !== undefined && names.length > maxProperties)
    causes.push(tooMany(path, names.length, maxProperties));
  const others = typeof additionalProperties === "object" ? additionalProperties : undefined;
  for (const [name, member] of Object.entries(value)) {
    const known = Object.hasOwn(properties, name) ? properties[name] : others;
    if (known !== undefined && member !== undefined) causes.push(...validateValue(known, member, at(name)));
  }
  return causes;
}

function validateArray(schema: StructuralSchema, value: readonly unknown[], path: string): Cause[] {
  const { items, minItems = 0, maxItems, uniqueItems = false } = schema;
  const causes: Cause[] = [];
  if (value.length < minItems)
    causes.push(invalid(path, value.length, formatBodyMessage(path, `should have at least ${minItems} items`)));
  if (maxItems !== undefined && value.length > maxItems) causes.push(tooMany(path, value.length, maxItems));
  if (uniqueItems && new Set(value.map((element) => JSON.stringify(element))).size < value.length)
    causes.push(invalid(path, value, formatBodyMessage(path, "shouldn't contain duplicates")));
  causes.push(...validateListKeysUnique(schema, value, path));
  if (items !== undefined)
    for (const [index, element] of value.entries()) causes.push(...validateValue(items, element, `${path}[${index}]`));
  return causes;
}

/** Reports duplicate elements in a list of type `set` or `map`. */
function validateListKeysUnique(schema: StructuralSchema, value: readonly unknown[], path: string): Cause[] {
  const listType = schema["x-kubernetes-list-type"];
  if (listType !== "set" && listType !== "map") return [];
  const keys = schema["x-kubernetes-list-map-keys"] ?? [];
  const identity = (element: unknown) =>
    listType === "map" && isPlainObject(element)
      ? Object.fromEntries(keys.filter((key) => Object.hasOwn(element, key)).map((key) => [key, element[key]]))
      : element;
  const seen = new Set<string>();
  return value.flatMap((element, index) => {
    const own = identity(element);
    const text = JSON.stringify(own);
    if (seen.has(text)) return [duplicate(`${path}[${index}]`, own)];
    seen.add(text);
    return [];
  });
}

function validateCombinators(schema: StructuralSchema, value: unknown, path: string): Cause[] {
  const { allOf = [], anyOf = [], oneOf = [], not } = schema;
  const fits = (other: StructuralSchema) => validateValue(other, value, path).length === 0;
  const causes = allOf.flatMap((other) => validateValue(other, value, path));
  const refuse = (what: string) => causes.push(invalid(path, value, `"${path}" must ${what}`));
  if (anyOf.length > 0 && !anyOf.some(fits)) refuse("validate at least one schema (anyOf)");
  if (oneOf.length > 0) {
    const count = oneOf.filter(fits).length;
    const found = count === 0 ? "none valid" : `${count} valid alternatives`;
    if (count !== 1) refuse(`validate one and only one schema (oneOf). Found ${found}`);
  }
  if (not !== undefined && fits(not)) refuse("not validate the schema (not)");
  return causes;
}
