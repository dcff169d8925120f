/** A board's health table on its Node: the rows in an annotation, and the conditions that follow from them. */

import { z } from "zod";
import { describeRow, type FaultCondition, faultConditions, type HealthRow } from "#lib/parts/fault.ts";
import type { Node } from "../kinds/node.ts";
import type { NodeCondition } from "../kinds/node-status.ts";
import { withCondition } from "../meta/condition.ts";
import { defineBoardReport } from "../meta/json-annotation.ts";
import { healthRowSchema } from "./health-row.ts";

/** On Nodes, by the board: its faults, as JSON. Absent or empty while there are none. */
export const healthAnnotation = "bramble.io/health";
/** On Nodes, by the board, to detect a cloned card: `<own token> <refused token>…`. */
export const identityTokenAnnotation = "bramble.io/claim";
const healthReport = defineBoardReport(healthAnnotation, z.array(z.unknown()).readonly());

/** Reads the health table from a Node's annotation, and skips unreadable rows. */
export function healthOf(node: Pick<Node, "metadata">): readonly HealthRow[] {
  return healthReport.read(node).value?.flatMap((row) => healthRowSchema.safeParse(row).data ?? []) ?? [];
}

export function healthText(rows: readonly HealthRow[]): string {
  return rows.length === 0 ? "" : healthReport.text(rows);
}

const whenWell: Readonly<Record<FaultCondition, readonly [reason: string, message: string]>> = {
  MemoryPressure: ["NoPressure", ""],
  DiskPressure: ["NoPressure", ""],
  PIDPressure: ["NoPressure", ""],
  NetworkUnavailable: ["NetworkWorks", ""],
  Degraded: ["AllPartsWork", ""],
  Ready: ["AgentReady", "the agent and its container engine are running"],
};

/**
 * Builds a Node's conditions from its health table. Unchanged ones keep their times from `previous`. Until the board
 * has a pod CIDR, `NetworkUnavailable` is left to the controller that assigns it.
 */
export function healthConditions(
  rows: readonly HealthRow[],
  previous: readonly NodeCondition[],
  { hasPodCidr, now }: { readonly hasPodCidr: boolean; readonly now: string },
): NodeCondition[] {
  return faultConditions
    .filter((type) => hasPodCidr || type !== "NetworkUnavailable")
    .flatMap((type) => {
      const before = previous.filter((condition) => condition.type === type);
      return withCondition(before, buildHealthCondition(type, rows), now);
    })
    .map((condition) => {
      // Without a heartbeat time, `kubectl describe node` shows the year 1. The real time would need constant writes.
      return { ...condition, lastHeartbeatTime: condition.lastTransitionTime };
    });
}

function buildHealthCondition(type: FaultCondition, rows: readonly HealthRow[]): NodeCondition {
  const own = rows.filter(({ condition }) => condition === type);
  const [first] = own;
  const status = (first === undefined) === (type === "Ready") ? "True" : "False";
  if (first !== undefined) return { type, status, reason: first.reason, message: own.map(describeRow).join(" | ") };
  const [reason, message] = whenWell[type];
  return { type, status, reason, message };
}
