/** Applies defaults to stored objects, because their definition may have gained defaults after they were written. */
import { ownValue } from "#lib/own-value.ts";
import type { ApiObject } from "../meta/object-meta.ts";
import { isPlainObject } from "../meta/schema.ts";
import type { StructuralSchema } from "./structural-schema.ts";

/** Returns a function that applies the defaults to a copy of an object, or undefined if the schema has none. */
export function createDefaulter(schema: StructuralSchema): ((object: ApiObject) => ApiObject) | undefined {
  // The server manages these fields, so the JSON Schema's defaults for them are ignored.
  const { apiVersion: _, kind: __, metadata: ___, ...properties } = schema.properties ?? {};
  const body = { type: "object", properties } as const;
  return hasDefaults(body) ? (object) => ({ ...object, ...fillObject(body, { ...object }) }) : undefined;
}

function childSchemas({ properties = {}, additionalProperties, items }: StructuralSchema): readonly StructuralSchema[] {
  const members = [...Object.values(properties), ...(items === undefined ? [] : [items])];
  return typeof additionalProperties === "object" ? [...members, additionalProperties] : members;
}

function hasDefaults(schema: StructuralSchema): boolean {
  return childSchemas(schema).some((member) => isGiven(member.default) || hasDefaults(member));
}

function isGiven(value: unknown): boolean {
  return value !== undefined && value !== null;
}

function fillDefaults(schema: StructuralSchema, value: unknown): unknown {
  const { items } = schema;
  if (Array.isArray(value)) return items === undefined ? value : value.map((item) => fillDefaults(items, item));
  return isPlainObject(value) ? fillObject(schema, value) : value;
}

function fillObject(schema: StructuralSchema, value: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const { properties = {}, additionalProperties } = schema;
  const filled: Record<string, unknown> = {};
  for (const [name, member] of Object.entries(value)) {
    const own = ownValue(properties, name) ?? additionalProperties;
    filled[name] = typeof own === "object" ? fillDefaults(own, member) : member;
  }
  for (const [name, member] of Object.entries(properties)) {
    const present = ownValue(value, name);
    const isMissing = present === undefined || (present === null && member.nullable !== true);
    if (isMissing && isGiven(member.default)) filled[name] = fillDefaults(member, structuredClone(member.default));
  }
  return filled;
}
