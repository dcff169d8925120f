/** Match conditions: CEL expressions that further limit the requests for a webhook or policy. */
import type { z } from "zod";
import { define, definitionPrefix, mergeList, requiredText } from "../../meta/schema.ts";
import { type Cause, duplicate, invalid, required, tooMany } from "../../validation/cause.ts";
import { labelKey } from "../../validation/names.ts";

const conditionsMax = 64;

const matchConditionSchema = define(
  `${definitionPrefix.admissionregistration}.MatchCondition`,
  "An expression that must hold.",
  { name: requiredText, expression: requiredText },
  {
    name: "Shown where the expression fails.",
    expression: "In the Common Expression Language (CEL), with `object`, `oldObject`, `request` and `authorizer`.",
  },
);
export type MatchCondition = z.infer<typeof matchConditionSchema>;
export const matchConditionsSchema = mergeList(matchConditionSchema, "name").optional();

/** Validates match conditions, without compiling their CEL expressions. */
export function validateMatchConditions(conditions: readonly MatchCondition[] = [], path: string): Cause[] {
  const causes: Cause[] = [];
  if (conditions.length > conditionsMax) causes.push(tooMany(path, conditions.length, conditionsMax));
  const names = new Set<string>();
  for (const [index, { name, expression }] of conditions.entries()) {
    const at = `${path}[${index}]`;
    if (expression.trim() === "") causes.push(required(`${at}.expression`));
    const wrong = labelKey(name);
    if (wrong !== undefined) causes.push(invalid(`${at}.name`, name, wrong));
    if (names.has(name)) causes.push(duplicate(`${at}.name`, name));
    names.add(name);
  }
  return causes;
}
