/** OpenAPI v2 definitions from the zod schemas of the kinds. */

import type { z } from "zod";
import { fieldsOf, isOptionalField, type Unwrapped, unwrap } from "#api/meta/schema-walk.ts";
import { omitEmptyFields } from "../protobuf/numbered-fields.ts";

/** A JSON schema as OpenAPI v2 has it, with Kubernetes' extensions. */
export interface OpenApiSchema {
  readonly $ref?: string;
  readonly description?: string;
  readonly type?: string;
  readonly format?: string;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, OpenApiSchema>>;
  readonly items?: OpenApiSchema;
  readonly additionalProperties?: OpenApiSchema;
  readonly enum?: readonly unknown[];
  readonly "x-kubernetes-group-version-kind"?: readonly GroupVersionKind[];
  readonly "x-kubernetes-list-map-keys"?: readonly string[];
  readonly "x-kubernetes-list-type"?: string;
  readonly "x-kubernetes-map-type"?: string;
  readonly "x-kubernetes-patch-merge-key"?: string;
  readonly "x-kubernetes-patch-strategy"?: string;
}

export interface GroupVersionKind {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
}

/** OpenAPI definitions by name. Not changed after the document is built. */
export type Definitions = Map<string, OpenApiSchema>;

export function definitionRef(definition: string): OpenApiSchema {
  return { $ref: `#/definitions/${definition}` };
}

/** The descriptions of `apiVersion` and `kind`. Both fields are constant, and optional in requests. */
const typeFields: Readonly<Record<string, string>> = {
  apiVersion: "The version of the API that the object is written for.",
  kind: "What the object is.",
};

/** Adds the definition of a schema, and of all that it refers to, and returns its name. Throws for a schema without one. */
export function addDefinition(definitions: Definitions, schema: z.core.$ZodType): string {
  const unwrapped = unwrap(schema);
  const { definition } = unwrapped.meta;
  if (definition === undefined) throw new TypeError("the schema of a kind has a definition's name");
  if (!definitions.has(definition)) {
    // Reserve the entry first, so that it comes before the definitions of its fields.
    definitions.set(definition, {});
    definitions.set(definition, buildDefinition(definitions, unwrapped));
  }
  return definition;
}

function buildDefinition(definitions: Definitions, schema: Unwrapped): OpenApiSchema {
  const { description, openapi, fields: descriptions = {} } = schema.meta;
  const described = description === undefined ? {} : { description };
  const fields = openapi === undefined ? fieldsOf(schema) : undefined;
  if (fields === undefined) return { ...described, ...openapi };
  const isKind = Object.hasOwn(fields, "kind") && Object.hasOwn(fields, "metadata");
  const properties: Record<string, OpenApiSchema> = {};
  const required: string[] = [];
  const omitted = omitEmptyFields(schema.meta.definition ?? "");
  const mayBeOmitted = (name: string, field: z.core.$ZodType) =>
    omitted.includes(name) && unwrap(field).def.type === "object";
  for (const [name, field] of Object.entries(fields)) {
    const isImplied = isKind && (name === "metadata" || Object.hasOwn(typeFields, name));
    const fieldDescription = descriptions[name] ?? (isImplied ? typeFields[name] : undefined);
    properties[name] = {
      ...(fieldDescription === undefined ? {} : { description: fieldDescription }),
      ...buildSchema(definitions, field),
    };
    if (!isOptionalField(field) && !isImplied && !mayBeOmitted(name, field)) required.push(name);
  }
  const { mapType } = schema.meta;
  return {
    ...described,
    type: "object",
    ...(required.length === 0 ? {} : { required }),
    properties,
    ...(mapType === undefined ? {} : { "x-kubernetes-map-type": mapType }),
  };
}

function buildSchema(definitions: Definitions, schema: z.core.$ZodType): OpenApiSchema {
  const unwrapped = unwrap(schema);
  const { def, meta } = unwrapped;
  if (meta.definition !== undefined) {
    // The map type belongs on the definition, not on the reference.
    const { "x-kubernetes-map-type": _, ...extensions } = mergeRuleExtensions(unwrapped);
    return { ...definitionRef(addDefinition(definitions, schema)), ...extensions };
  }
  if (meta.openapi !== undefined) return meta.openapi;
  if (meta.values !== undefined) {
    const values = buildSchema(definitions, meta.values);
    const additional = Object.keys(values).length === 0 ? {} : { additionalProperties: values };
    return { type: "object", ...additional, ...mergeRuleExtensions(unwrapped) };
  }
  switch (def.type) {
    case "array":
      return { type: "array", items: buildSchema(definitions, def.element), ...mergeRuleExtensions(unwrapped) };
    case "string":
    case "literal":
      return { type: "string" };
    case "enum":
      return { type: "string", enum: Object.values(def.entries) };
    case "boolean":
      return { type: "boolean" };
    case "number":
      return { type: "integer", format: "int32" };
    default:
      return {};
  }
}

/** Returns the `x-kubernetes-*` extensions that define how patches and server-side apply merge the value. */
function mergeRuleExtensions({ meta, def }: Unwrapped): OpenApiSchema {
  const {
    mergeKey,
    patchStrategies,
    listType = def.type === "array" ? "atomic" : undefined,
    listMapKeys,
    mapType,
  } = meta;
  return {
    ...(listMapKeys === undefined ? {} : { "x-kubernetes-list-map-keys": listMapKeys }),
    ...(listType === undefined ? {} : { "x-kubernetes-list-type": listType }),
    ...(mapType === undefined ? {} : { "x-kubernetes-map-type": mapType }),
    ...(mergeKey === undefined ? {} : { "x-kubernetes-patch-merge-key": mergeKey }),
    ...(patchStrategies === undefined ? {} : { "x-kubernetes-patch-strategy": patchStrategies.join(",") }),
  };
}
