/** Matches label selectors against labels, and formats them as text. */
import { ownValue } from "#lib/own-value.ts";
import type { LabelSelector } from "../meta/label-selector.ts";

export type Labels = Readonly<Record<string, string>>;

/** One condition on a label. All conditions of a selector must hold. */
export interface LabelRequirement {
  readonly key: string;
  readonly operator: "In" | "NotIn" | "Exists" | "DoesNotExist" | "Gt" | "Lt";
  readonly values: readonly string[];
}

function requirementsOf(selector: LabelSelector): LabelRequirement[] {
  const exact = Object.entries(selector.matchLabels ?? {}).map(
    ([key, value]): LabelRequirement => ({ key, operator: "In", values: [value] }),
  );
  const further = (selector.matchExpressions ?? []).map(({ key, operator, values = [] }) => ({
    key,
    operator,
    values,
  }));
  return [...exact, ...further];
}

/** Whether the labels match. An empty selector matches everything, an absent one nothing, as in Kubernetes. */
export function matchesLabelSelector(selector: LabelSelector | undefined, labels: Labels | undefined): boolean {
  return selector !== undefined && matchesRequirements(requirementsOf(selector), labels);
}

export function matchesRequirements(requirements: readonly LabelRequirement[], labels: Labels | undefined): boolean {
  return requirements.every((requirement) => matchesRequirement(requirement, labels));
}

export function matchesRequirement({ key, operator, values }: LabelRequirement, labels: Labels | undefined): boolean {
  const value = ownValue(labels, key);
  switch (operator) {
    case "In":
      return value !== undefined && values.includes(value);
    case "NotIn":
      return value === undefined || !values.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
    case "Gt":
    case "Lt":
      return satisfiesComparison(operator, parseLabelInteger(value), parseLabelInteger(values[0]));
  }
}

function satisfiesComparison(operator: "Gt" | "Lt", value: number | undefined, bound: number | undefined): boolean {
  if (value === undefined || bound === undefined) return false;
  return operator === "Gt" ? value > bound : value < bound;
}

/** Parses a label value as an integer. Returns undefined if it is not one. */
export function parseLabelInteger(text: string | undefined): number | undefined {
  return text !== undefined && /^[+-]?\d{1,15}$/.test(text) ? Number(text) : undefined;
}

/** The selector as Kubernetes writes it and queries read it, sorted by key: `app=web,!old,tier in (a,b)`. */
export function labelSelectorText(selector: LabelSelector | undefined): string {
  const conditions = [
    ...Object.entries(selector?.matchLabels ?? {}).map(([key, value]) => ({ key, text: `${key}=${value}` })),
    ...(selector?.matchExpressions ?? []).map((expression) => ({
      key: expression.key,
      text: formatExpression(expression),
    })),
  ];
  const texts = conditions.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0)).map(({ text }) => text);
  return texts.length === 0 ? "<none>" : texts.join(",");
}

function formatExpression({
  key,
  operator,
  values = [],
}: NonNullable<LabelSelector["matchExpressions"]>[number]): string {
  switch (operator) {
    case "In":
      return `${key} in (${values.toSorted().join(",")})`;
    case "NotIn":
      return `${key} notin (${values.toSorted().join(",")})`;
    case "Exists":
      return key;
    case "DoesNotExist":
      return `!${key}`;
  }
}
