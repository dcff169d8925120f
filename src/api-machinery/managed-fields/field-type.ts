/** How server-side apply divides values into fields, read from a kind's schema. */

import { z } from "zod";
import {
  elementSchema,
  fieldSchema,
  fieldsOf,
  isOptionalField,
  type Unwrapped,
  unwrap,
} from "#api/meta/schema-walk.ts";
import { omitEmptyFields } from "../protobuf/numbered-fields.ts";

export type FieldType =
  /** A value that is owned and replaced as a whole. */
  | { readonly type: "atomic" }
  /** An object whose field names are defined by the schema. */
  | {
      readonly type: "struct";
      field(name: string): FieldType;
      /** Whether the field exists even in an empty object, so that no manager owns the field itself. */
      isAlwaysPresent(name: string): boolean;
    }
  | { readonly type: "map"; readonly values: FieldType }
  /** A list whose elements are identified by these fields. */
  | { readonly type: "list"; readonly keys: readonly KeyField[]; readonly element: FieldType }
  /** A list of values that occur once. */
  | { readonly type: "set" }
  /** A value of unknown type. Objects are merged like maps; all other values are atomic. */
  | { readonly type: "unknown" };

export interface KeyField {
  readonly name: string;
  /** The default value, for an element that omits the key. */
  readonly initial: unknown;
}

const atomic: FieldType = { type: "atomic" };
const unknownType: FieldType = { type: "unknown" };
const types = new WeakMap<object, FieldType>();

/** Returns how server-side apply divides objects of this schema into fields. The result is cached. */
export function fieldTypeOf(schema: z.core.$ZodType): FieldType {
  return typeOf(unwrap(schema));
}

function typeOf(schema: Unwrapped | undefined): FieldType {
  if (schema === undefined) return unknownType;
  return types.getOrInsertComputed(schema.def, () => makeType(schema));
}

function makeType(schema: Unwrapped): FieldType {
  const { def, meta } = schema;
  if (meta.mapType === "atomic") return atomic;
  if (meta.values !== undefined) return { type: "map", values: typeOf(unwrap(meta.values)) };
  switch (def.type) {
    case "object":
      return structType(schema);
    case "array":
      return listType(schema);
    case "any":
    case "unknown":
    case "custom":
    case "lazy":
    case "record":
      return unknownType;
    default:
      return atomic;
  }
}

function structType(schema: Unwrapped): FieldType {
  const fields = new Map<string, FieldType>();
  const field = (name: string) => {
    return fields.getOrInsertComputed(name, () => typeOf(fieldSchema(schema, name)));
  };
  let present: ReadonlySet<string> | undefined;
  const isAlwaysPresent = (name: string) => {
    present ??= alwaysPresentFields(schema);
    return present.has(name);
  };
  return { type: "struct", field, isAlwaysPresent };
}

function alwaysPresentFields(schema: Unwrapped): ReadonlySet<string> {
  const { definition = "" } = schema.meta;
  if (!definition.startsWith("io.k8s.")) return new Set();
  const byValue = omitEmptyFields(definition);
  const fields = Object.entries(fieldsOf(schema) ?? {});
  const isPresent = ([name, field]: (typeof fields)[number]) =>
    !isOptionalField(field) || (byValue.includes(name) && unwrap(field).def.type === "object");
  return new Set(fields.filter(isPresent).map(([name]) => name));
}

function listType(schema: Unwrapped): FieldType {
  const { listType: kind = "atomic", listMapKeys = [] } = schema.meta;
  if (kind === "atomic") return atomic;
  if (kind === "set") return { type: "set" };
  const element = elementSchema(schema);
  const keys = [...new Set(listMapKeys)].sort().map((name) => ({ name, initial: keyDefault(element, name) }));
  return { type: "list", keys, element: typeOf(element) };
}

function keyDefault(element: Unwrapped | undefined, name: string): unknown {
  const shape = element?.def.type === "object" ? element.def.shape : undefined;
  const field = shape !== undefined && Object.hasOwn(shape, name) ? shape[name] : undefined;
  return field === undefined ? undefined : defaultOf(field);
}

function defaultOf(schema: z.core.$ZodType): unknown {
  return schema instanceof z.ZodDefault ? schema._zod.def.defaultValue : undefined;
}
