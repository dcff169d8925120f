/** Evaluates the expressions of one ValidatingAdmissionPolicy for one request. */
import type { MatchCondition } from "#api/kinds/admissionregistration/match-condition.ts";
import type { ValidatingAdmissionPolicy } from "#api/kinds/admissionregistration/validating-admission-policy.ts";
import type { RequestExpressions } from "#api-machinery/cel/request-expressions.ts";
import { messageOf } from "#lib/errors.ts";

type Spec = ValidatingAdmissionPolicy["spec"];

/** An expression that does not hold, or that cannot be evaluated. */
export interface Violation {
  /** The index of the expression in the policy's `validations`. */
  readonly index: number;
  readonly message: string;
  readonly reason: string;
}

export interface PolicyFindings {
  readonly violations: readonly Violation[];
  /** Audit annotations, by key. */
  readonly annotations: Readonly<Record<string, string>>;
}

const nothing: PolicyFindings = { violations: [], annotations: {} };
const messageLengthMax = 5120;
const annotationLengthMax = 10 * 1024;

function formatExpressionError(expression: string, thrown: unknown): string {
  return `expression '${expression}' resulted in error: ${messageOf(thrown)}`;
}

/** Evaluates a policy's match conditions. `faults` lists evaluation errors, unless some condition is false. */
export async function checkConditions(
  conditions: readonly MatchCondition[] = [],
  expressions: RequestExpressions,
): Promise<{ readonly hold: boolean; readonly faults: readonly string[] }> {
  const faults: string[] = [];
  for (const { expression } of conditions) {
    try {
      if ((await expressions.evaluate(expression, "bool")) !== true) return { hold: false, faults: [] };
    } catch (thrown) {
      faults.push(formatExpressionError(expression, thrown));
    }
  }
  return { hold: faults.length === 0, faults };
}

export async function evaluatePolicy(spec: Spec, expressions: RequestExpressions): Promise<PolicyFindings> {
  const { validations = [], auditAnnotations = [], matchConditions = [], failurePolicy } = spec;
  const violations: Violation[] = [];
  const failed = (index: number, expression: string, thrown: unknown) => {
    const message = formatExpressionError(expression, thrown);
    if (failurePolicy === "Fail") violations.push({ index, message, reason: "Invalid" });
  };
  const conditions = await checkConditions(matchConditions, expressions);
  if (!conditions.hold) {
    if (failurePolicy === "Ignore") return nothing;
    return { ...nothing, violations: conditions.faults.map((message) => ({ index: 0, message, reason: "Invalid" })) };
  }
  for (const [index, validation] of validations.entries()) {
    const { expression, reason = "Invalid" } = validation;
    try {
      if ((await expressions.evaluate(expression, "bool")) === true) continue;
      violations.push({ index, reason, message: await buildViolationMessage(validation, expressions) });
    } catch (thrown) {
      failed(index, expression, thrown);
    }
  }
  const annotations: Record<string, string> = {};
  for (const { key, valueExpression } of auditAnnotations) {
    try {
      const value = await expressions.evaluate(valueExpression, "any");
      const text = typeof value === "string" ? value.trim() : "";
      if (text !== "") annotations[key] = text.slice(0, annotationLengthMax);
    } catch (thrown) {
      failed(0, valueExpression, thrown);
    }
  }
  return { violations, annotations };
}

async function buildViolationMessage(
  { expression, message = "", messageExpression }: NonNullable<Spec["validations"]>[number],
  expressions: RequestExpressions,
): Promise<string> {
  const fixed = message.trim() || `failed expression: ${expression.trim()}`;
  if (messageExpression === undefined) return fixed;
  try {
    const made = await expressions.evaluate(messageExpression, "string");
    const text = typeof made === "string" ? made.trim() : "";
    return text === "" || text.includes("\n") || text.length > messageLengthMax ? fixed : text;
  } catch {
    return fixed;
  }
}
