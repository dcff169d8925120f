/** Validates the JSON Schema of a custom kind, with Kubernetes' messages. */

import { issueToCause } from "../parse-object.ts";
import { type Cause, invalid, required } from "../validation/cause.ts";
import { checkPatternSize } from "../validation/pattern-size.ts";
import { parseStructuralSchema, type StructuralSchema, structuralIssues } from "./structural-schema.ts";
import { isValidPattern } from "./validate-value.ts";

/** Checks that `value` is a structural schema. `path` is its field path in the CustomResourceDefinition. */
export function validateStructure(value: unknown, path: string): Cause[] {
  const schema = parseStructuralSchema(value);
  if (schema !== undefined) return validateChildSchemas(schema, path, false);
  return structuralIssues(value).map((issue) => {
    const field = keywordPath(path, issue.path);
    return issue.code === "invalid_union"
      ? invalid(field, issue.input, "must be true, false or a structural JSON Schema")
      : { ...issueToCause(issue), field };
  });
}

/** Formats a path with property names and indexes in brackets: `properties[spec].allOf[0].type`. */
function keywordPath(root: string, steps: readonly PropertyKey[]): string {
  let path = root;
  for (const step of steps)
    path += typeof step === "number" || path.endsWith(".properties") ? `[${String(step)}]` : `.${String(step)}`;
  return path;
}

/**
 * Validates one schema node. `isLoose` is true inside `allOf`, `anyOf`, `oneOf` and `not`, where no type is required
 * because the structure is declared elsewhere.
 */
function validateSchemaNode(schema: StructuralSchema, path: string, isLoose: boolean): Cause[] {
  const isAny =
    schema["x-kubernetes-int-or-string"] === true || schema["x-kubernetes-preserve-unknown-fields"] === true;
  const causes = validateChildSchemas(schema, path, isLoose);
  if (schema.type !== undefined || isAny || isLoose) return causes;
  return [required(`${path}.type`, "must not be empty for specified object fields"), ...causes];
}

function validateChildSchemas(schema: StructuralSchema, path: string, isLoose: boolean): Cause[] {
  const causes = validatePattern(schema, path);
  const { properties = {}, additionalProperties, items } = schema;
  if (schema.type === "array" && items === undefined && !isLoose)
    causes.push(required(`${path}.items`, "must be specified"));
  if (schema.properties !== undefined && typeof additionalProperties === "object")
    causes.push(invalid(`${path}.additionalProperties`, additionalProperties, "is mutually exclusive with properties"));
  const members: [string, StructuralSchema][] = Object.entries(properties).map(([name, member]) => [
    `${path}.properties[${name}]`,
    member,
  ]);
  if (typeof additionalProperties === "object") members.push([`${path}.additionalProperties`, additionalProperties]);
  if (items !== undefined) members.push([`${path}.items`, items]);
  for (const [at, member] of members) causes.push(...validateSchemaNode(member, at, isLoose));
  const { allOf = [], anyOf = [], oneOf = [], not } = schema;
  for (const other of [...allOf, ...anyOf, ...oneOf, ...(not === undefined ? [] : [not])])
    causes.push(...validateSchemaNode(other, path, true));
  return causes;
}

function validatePattern({ pattern }: StructuralSchema, path: string): Cause[] {
  if (pattern === undefined) return [];
  const tooLarge = checkPatternSize(pattern);
  if (tooLarge !== undefined) return [invalid(`${path}.pattern`, pattern, tooLarge)];
  if (isValidPattern(pattern)) return [];
  return [invalid(`${path}.pattern`, pattern, "must be a valid regular expression in RE2's syntax")];
}
