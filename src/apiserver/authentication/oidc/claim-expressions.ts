/** CEL expressions in OIDC settings. This module is loaded only if the settings have any. */
import { type Cause, invalid } from "#api/validation/cause.ts";
import { celValue, compileCached, expressionFault, type ResultType } from "#api-machinery/cel/expression.ts";
import type { Provider } from "./provider-schema.ts";

/** The variable that an expression reads: the token's claims, or the user mapped from them. */
type Subject = "claims" | "user";

const costMax = 1_000_000;

/** Evaluates an expression on the claims or the user. Throws if that fails. */
export function evaluate(text: string, subject: Subject, value: unknown): unknown {
  return compileCached(text, { [subject]: "dyn" }, "any").evaluate({ [subject]: celValue(value) }, { left: costMax });
}

/** Validates a provider's expressions; `at` is the provider's field path. */
export function expressionCauses({ claimMappings, ...rules }: Provider, at: string): Cause[] {
  const { username, groups, uid, extra } = claimMappings;
  const check = (text: string | undefined, subject: Subject, result: ResultType, path: string): Cause[] => {
    const fault = text === undefined ? undefined : expressionFault(text, { [subject]: "dyn" }, result);
    return fault === undefined ? [] : [invalid(`${at}.${path}`, text, fault)];
  };
  return [
    ...check(username.expression, "claims", "string", "claimMappings.username.expression"),
    ...check(groups?.expression, "claims", "any", "claimMappings.groups.expression"),
    ...check(uid?.expression, "claims", "string", "claimMappings.uid.expression"),
    ...extra.flatMap(({ valueExpression }, index) =>
      check(valueExpression, "claims", "any", `claimMappings.extra[${index}].valueExpression`),
    ),
    ...rules.claimValidationRules.flatMap(({ expression }, index) =>
      check(expression, "claims", "bool", `claimValidationRules[${index}].expression`),
    ),
    ...rules.userValidationRules.flatMap(({ expression }, index) =>
      check(expression, "user", "bool", `userValidationRules[${index}].expression`),
    ),
  ];
}
