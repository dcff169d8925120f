import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";

/** Whether a board should report its Node again, because a voter of 0.9.0 drops the annotations that it does not know. */
export function lacksDroppedAnnotation(node: Node | undefined, reported: Readonly<Record<string, string>>): boolean {
  // The leader writes the conditions of a board that is lost or has no pod addresses, and would undo the report.
  if (node?.spec.podCIDR === undefined || findCondition(node.status.conditions, "Ready")?.status === "Unknown")
    return false;
  return Object.keys(reported).some((key) => node.metadata.annotations?.[key] === undefined);
}
