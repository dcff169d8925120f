/** Removes nulls that clients send: most mean that a field is absent. */

import type { z } from "zod";
import { nestingMax } from "#lib/nesting.ts";
import { apiMetaOf, isPlainObject } from "./schema.ts";
import { fieldsOf, type Unwrapped, unwrap } from "./schema-walk.ts";

type AnySchema = z.core.$ZodType;

/**
 * Removes null fields, unless `schema` allows null there. In a string map, null becomes "", as in Kubernetes. Returns
 * the same value if it has no nulls, and undefined if it is nested deeper than `nestingMax`.
 */
export function withoutNulls(value: unknown, schema?: AnySchema): { readonly value: unknown } | undefined {
  const found = scanForNulls(value, 0);
  if (found === "too deep") return undefined;
  return { value: found === "nulls" ? removeNulls(value, schema) : value };
}

function scanForNulls(value: unknown, nesting: number): "nulls" | "none" | "too deep" {
  if (value === null) return "nulls";
  if (typeof value !== "object") return "none";
  if (nesting > nestingMax) return "too deep";
  let found: "nulls" | "none" = "none";
  // Search lists too: null elements are kept, but null fields inside elements are removed.
  for (const member of Array.isArray(value) ? value : Object.values(value)) {
    if (typeof member !== "object") continue;
    const below = scanForNulls(member, nesting + 1);
    if (below === "too deep") return below;
    if (below === "nulls") found = below;
  }
  return found;
}

function removeNulls(value: unknown, schema: AnySchema | undefined): unknown {
  const known = schema && unwrap(schema);
  if (Array.isArray(value)) {
    const element = known?.def.type === "array" ? known.def.element : schemaIfUntyped(schema, known);
    return value.map((item) => removeNulls(item, element));
  }
  if (!isPlainObject(value)) return value;
  const entries: [string, unknown][] = [];
  for (const key of Object.keys(value)) {
    const member = findMemberSchema(schema, known, key);
    const field = value[key] === null ? replacementForNull(member, known) : removeNulls(value[key], member);
    if (field !== undefined) entries.push([key, field]);
  }
  // `fromEntries` treats `__proto__` as an ordinary key.
  return Object.fromEntries(entries);
}

function findMemberSchema(
  schema: AnySchema | undefined,
  known: Unwrapped | undefined,
  key: string,
): AnySchema | undefined {
  if (known === undefined) return undefined;
  if (known.meta.values !== undefined) return known.meta.values;
  const fields = fieldsOf(known);
  if (fields === undefined) return schemaIfUntyped(schema, known);
  if (Object.hasOwn(fields, key)) return fields[key];
  return known.def.type === "object" ? known.def.catchall : undefined;
}

/** Returns the schema if it accepts any value, because it then also applies to nested values. */
function schemaIfUntyped(schema: AnySchema | undefined, known: Unwrapped | undefined): AnySchema | undefined {
  return known?.def.type === "unknown" ? schema : undefined;
}

function replacementForNull(member: AnySchema | undefined, parent: Unwrapped | undefined): unknown {
  if (member === undefined) return undefined;
  if (acceptsNull(member)) return null;
  return parent?.meta.values !== undefined && unwrap(member).def.type === "string" ? "" : undefined;
}

function acceptsNull(schema: AnySchema): boolean {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  switch (def.type) {
    case "nullable":
      return true;
    case "unknown":
      return apiMetaOf(schema).neverNull !== true;
    case "optional":
    case "default":
    case "prefault":
      return acceptsNull(def.innerType);
    default:
      return false;
  }
}
