/** The subset of JSON Schema that Kubernetes supports for custom kinds. Other keywords have no effect. */
import { z } from "zod";
import { ownValue } from "#lib/own-value.ts";
import { isPlainObject } from "../meta/schema.ts";

const count = z.int().nonnegative().optional();
const flag = z.boolean().optional();

const text = z.string().optional();

/** A rule in CEL. */
const validationRuleSchema = z.object({
  rule: z.string(),
  message: text,
  messageExpression: text,
  reason: text,
  fieldPath: text,
  optionalOldSelf: flag,
});
export type ValidationRule = z.infer<typeof validationRuleSchema>;
const validationRulesSchema = z.array(validationRuleSchema);
const rulesKey = "x-kubernetes-validations";

const structuralSchemaSchema = z.object({
  type: z.enum(["object", "array", "string", "integer", "number", "boolean"]).optional(),
  title: text,
  description: text,
  nullable: flag,
  format: z.string().optional(),
  default: z.unknown().optional(),
  enum: z.array(z.unknown()).optional(),
  required: z.array(z.string()).optional(),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
  exclusiveMinimum: flag,
  exclusiveMaximum: flag,
  multipleOf: z.number().positive().optional(),
  minLength: count,
  maxLength: count,
  pattern: z.string().optional(),
  minItems: count,
  maxItems: count,
  uniqueItems: flag,
  minProperties: count,
  maxProperties: count,
  "x-kubernetes-preserve-unknown-fields": flag,
  "x-kubernetes-embedded-resource": flag,
  "x-kubernetes-int-or-string": flag,
  "x-kubernetes-list-type": z.enum(["atomic", "set", "map"]).optional(),
  "x-kubernetes-list-map-keys": z.array(z.string()).optional(),
  // A stored definition may have any value here. Malformed rules are ignored, and the kind is still served.
  [rulesKey]: validationRulesSchema.optional().catch(undefined),
  "x-kubernetes-map-type": z.enum(["granular", "atomic"]).optional(),
  get properties() {
    return z.record(z.string(), structuralSchemaSchema).optional();
  },
  get additionalProperties() {
    return z.union([z.boolean(), structuralSchemaSchema]).optional();
  },
  get items() {
    return structuralSchemaSchema.optional();
  },
  get allOf() {
    return z.array(structuralSchemaSchema).optional();
  },
  get anyOf() {
    return z.array(structuralSchemaSchema).optional();
  },
  get oneOf() {
    return z.array(structuralSchemaSchema).optional();
  },
  get not() {
    return structuralSchemaSchema.optional();
  },
});
export type StructuralSchema = z.infer<typeof structuralSchemaSchema>;

/**
 * Parses the JSON Schema of a custom kind. Returns undefined if it is not a structural schema.
 *
 * Visits only the keywords that are present. Zod would try all 35 in each of a large definition's thousands of nodes.
 */
export function parseStructuralSchema(value: unknown): StructuralSchema | undefined {
  if (!isPlainObject(value)) return undefined;
  const parsed: Record<string, unknown> = {};
  for (const keyword of Object.keys(value)) {
    const schema = ownValue<z.ZodType>(structuralSchemaSchema.shape, keyword);
    if (schema === undefined || value[keyword] === undefined) continue;
    const member = parseKeyword(keyword, value[keyword], schema);
    if (member === undefined && keyword !== rulesKey) return undefined;
    parsed[keyword] = member;
  }
  return parsed;
}

/** Returns undefined if the keyword's value is invalid. */
function parseKeyword(keyword: string, value: unknown, schema: z.ZodType): unknown {
  if (keyword === "properties") return parseProperties(value);
  const isSchema = keyword === "items" || (keyword === "additionalProperties" && typeof value !== "boolean");
  return isSchema ? parseStructuralSchema(value) : schema.safeParse(value).data;
}

function parseProperties(value: unknown): StructuralSchema["properties"] {
  if (!isPlainObject(value)) return undefined;
  const properties: Record<string, StructuralSchema> = {};
  for (const name of Object.keys(value)) {
    // Like zod, leave this name out: assigning it would set the prototype.
    if (name === "__proto__") continue;
    const member = parseStructuralSchema(value[name]);
    if (member === undefined) return undefined;
    properties[name] = member;
  }
  return properties;
}

/** Returns the reasons why `value` is not a structural schema. */
export function structuralIssues(value: unknown): readonly z.core.$ZodIssue[] {
  return structuralSchemaSchema.safeParse(value, { reportInput: true }).error?.issues ?? [];
}

/** Whether a JSON Schema has rules in CEL anywhere. */
export function hasRules(schema: unknown): boolean {
  if (typeof schema !== "object" || schema === null) return false;
  return Object.hasOwn(schema, rulesKey) || Object.values(schema).some(hasRules);
}

/** Whether all CEL rules in a JSON Schema are well-formed. `isNamed` means that the keys are property names. */
export function hasReadableRules(schema: unknown, isNamed = false): boolean {
  if (typeof schema !== "object" || schema === null) return true;
  return Object.entries(schema).every(([key, member]) =>
    key === rulesKey && !isNamed
      ? validationRulesSchema.safeParse(member).success
      : hasReadableRules(member, key === "properties" && !isNamed),
  );
}
