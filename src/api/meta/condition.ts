/** Conditions of a status: named facts with the time since which they hold. */
import { z } from "zod";
import { annotate, define, definitionPrefix, int64, requiredText, text } from "./schema.ts";
import { time } from "./time.ts";

/** A plain string in OpenAPI, as in Kubernetes. Otherwise generated clients would get one status type per condition. */
export const conditionStatusSchema = annotate(z.enum(["True", "False", "Unknown"]), { openapi: { type: "string" } });
export type ConditionStatus = z.infer<typeof conditionStatusSchema>;

/** The schema of Kubernetes' standard condition (`metav1.Condition`), which newer kinds share. */
export const conditionSchema = define(
  `${definitionPrefix.machinery}.Condition`,
  "A condition of an object.",
  {
    type: requiredText,
    status: conditionStatusSchema,
    observedGeneration: int64,
    lastTransitionTime: time,
    reason: text,
    message: text,
  },
  { lastTransitionTime: "When the condition last changed.", reason: "Why, in one word for programs." },
);

export interface Condition {
  type: string;
  /** A `ConditionStatus`, except in a CustomResourceDefinition, which may have any text. */
  status: string;
  lastTransitionTime?: string | undefined;
}

export function findCondition<C extends Condition>(conditions: readonly C[] | undefined, type: string): C | undefined {
  return conditions?.find((condition) => condition.type === type);
}

/** Whether the condition is there and `True`. */
export function isConditionTrue(conditions: readonly Condition[] | undefined, type: string): boolean {
  return findCondition(conditions, type)?.status === "True";
}

/**
 * Replaces the condition of the same type with `next`, or appends it. `lastTransitionTime` becomes `now` only if the
 * status has changed.
 */
export function withCondition<C extends Condition>(conditions: readonly C[] | undefined, next: C, now: string): C[] {
  const known = conditions ?? [];
  const previous = findCondition(known, next.type);
  const lastTransitionTime = previous?.status === next.status ? (previous.lastTransitionTime ?? now) : now;
  const stamped = { ...next, lastTransitionTime };
  if (previous === undefined) return [...known, stamped];
  return known.map((condition) => (condition.type === next.type ? stamped : condition));
}
