/** Converts the values of a custom resource to CEL values, with the types and field names of its schema. */
import type { StructuralSchema } from "#api/custom/structural-schema.ts";
import { isPlainObject } from "#api/meta/schema.ts";
import { ownValue } from "#lib/own-value.ts";
import { celValue } from "./expression.ts";

const reserved = new Set(
  "true false null in as break const continue else for function if import let loop package namespace return var void while".split(
    " ",
  ),
);

export function toCelWithSchema(schema: StructuralSchema, value: unknown): unknown {
  if (typeof value === "number" && schema.type === "number") return value;
  if (typeof value === "string" && schema.format === "date-time") return new Date(value);
  if (Array.isArray(value) && schema.items !== undefined) {
    const { items } = schema;
    return value.map((element) => toCelWithSchema(items, element));
  }
  if (!isPlainObject(value)) return celValue(value);
  const { properties = {}, additionalProperties } = schema;
  const others = typeof additionalProperties === "object" ? additionalProperties : {};
  return Object.fromEntries(
    Object.entries(value)
      .filter(([, member]) => member !== undefined)
      .map(([name, member]) => {
        const own = ownValue(properties, name);
        return own === undefined
          ? [name, toCelWithSchema(others, member)]
          : [escapedName(name), toCelWithSchema(own, member)];
      }),
  );
}

/** Escapes a field name that is not a valid CEL identifier: `x-y` becomes `x__dash__y`. */
function escapedName(name: string): string {
  if (reserved.has(name)) return `__${name}__`;
  if (!/__|[-./]/u.test(name)) return name;
  return name
    .replaceAll("__", "__underscores__")
    .replaceAll("-", "__dash__")
    .replaceAll(".", "__dot__")
    .replaceAll("/", "__slash__");
}
