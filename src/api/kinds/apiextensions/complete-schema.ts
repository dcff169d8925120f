/** Completes the JSON Schema of an older CustomResourceDefinition, which did not have to name every type. */
import { z } from "zod";

const nodeSchema = z.looseObject({
  type: z.string().optional(),
  properties: z.record(z.string(), z.unknown()).optional(),
  additionalProperties: z.unknown().optional(),
  items: z.unknown().optional(),
  "x-kubernetes-int-or-string": z.boolean().optional(),
});
type SchemaNode = z.infer<typeof nodeSchema>;

const anything = { "x-kubernetes-preserve-unknown-fields": true };

/**
 * Adds missing types, inferred from the schema's keywords. With `keepsUnknown`, objects preserve unknown fields. A
 * complete schema is returned unchanged, including its field order.
 */
export function completeSchema<Schema extends object>(schema: Schema, keepsUnknown: boolean): Schema {
  const parsed = nodeSchema.safeParse(schema);
  // Leave a malformed schema unchanged: validation reports the error later.
  if (!parsed.success) return schema;
  const { properties, additionalProperties, items, ...node } = parsed.data;
  const type = node.type ?? inferType(parsed.data);
  const complete = (member: unknown) => (isObject(member) ? completeSchema(member, keepsUnknown) : member);
  const isMap = additionalProperties !== undefined;
  const isOpen = type === undefined ? node["x-kubernetes-int-or-string"] !== true : type === "object" && !isMap;
  return {
    ...schema,
    ...(type !== undefined && { type }),
    ...(properties !== undefined && {
      properties: Object.fromEntries(Object.entries(properties).map(([name, member]) => [name, complete(member)])),
    }),
    ...(isMap && { additionalProperties: complete(additionalProperties) }),
    ...(items !== undefined && { items: complete(items) }),
    ...(type === "array" && items === undefined && { items: anything }),
    ...(isOpen && (keepsUnknown || type === undefined) && anything),
  };
}

function inferType({ properties, additionalProperties, items }: SchemaNode): string | undefined {
  if (properties !== undefined || additionalProperties !== undefined) return "object";
  return items === undefined ? undefined : "array";
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}
