/** Turns a parsed selector into the form that objects have. */
import type { LabelRequirement } from "./label-selector.ts";

/** Undefined if a requirement compares numbers, which only a node affinity can. */
export function toLabelSelector(requirements: readonly LabelRequirement[]): object | undefined {
  if (requirements.some(({ operator }) => operator === "Gt" || operator === "Lt")) return undefined;
  const matchLabels = Object.fromEntries(
    requirements.flatMap(({ key, operator, values }) =>
      operator === "In" && values.length === 1 ? [[key, values[0]]] : [],
    ),
  );
  const isPlain = Object.keys(matchLabels).length === requirements.length;
  return isPlain ? { matchLabels } : { matchExpressions: requirements.map(toExpression) };
}

export function toExpression({ key, operator, values }: LabelRequirement): object {
  return { key, operator, ...(values.length > 0 && { values }) };
}
