/** Collects the boards' reports about one bridge for its status. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { ownValue } from "#lib/own-value.ts";
import { bridgesReport } from "../contract/bridge-order.ts";
import { bridgeSummariesReport } from "../contract/bridge-summary.ts";
import type { BridgeBoardStatus } from "../contract/mqtt-bridge.ts";

/** `nodes` must be boards that serve the bridge, so that other boards cannot write into its status. */
export function listBoardStatuses(id: string, nodes: readonly Node[]): BridgeBoardStatus[] {
  return nodes.flatMap((node) => {
    const summary = ownValue(bridgeSummariesReport.read(node).value ?? {}, id);
    const isIdle = bridgesReport.read(node).value?.find((each) => each.id === id)?.isIdle === true;
    if (summary === undefined || (isIdle && summary.problems.length === 0)) return [];
    const isOffline = findCondition(node.status.conditions, "Ready")?.status === "Unknown";
    return { node: node.metadata.name, ...(isOffline && { isOffline }), ...summary };
  });
}
