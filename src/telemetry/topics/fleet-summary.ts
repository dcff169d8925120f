import type { Pod } from "#api/kinds/pod.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { hostOf } from "#lib/endpoint.ts";
import type { FleetSummary } from "#protocol/telemetry/fleet-summary.ts";
import { isKnownToRun } from "../verdicts/judge.ts";
import { type FleetView, isOfflineIn } from "./fleet-view.ts";

export function fleetSummary(view: FleetView, pods: Iterable<Pod>, problems: number): FleetSummary {
  const { name, version, leadership, voters, nodes, presence } = view;
  return {
    name,
    version,
    ...(leadership.node !== undefined && { leader: leadership.node }),
    term: leadership.term,
    voters: voters
      .map(({ node, address, role }) => ({ node, address: hostOf(address), role }))
      .sort((one, other) => (one.node < other.node ? -1 : 1)),
    nodes: {
      total: nodes.length,
      ready: nodes.filter(
        ({ metadata, status }) =>
          isConditionTrue(status.conditions, "Ready") && presence(metadata.name).state === "online",
      ).length,
      offline: nodes.filter(({ metadata }) => presence(metadata.name).state === "offline").length,
    },
    pods: podCounts(pods, isOfflineIn(view)),
    problems,
  };
}

function podCounts(pods: Iterable<Pod>, isOffline: (node: string) => boolean): FleetSummary["pods"] {
  const counts = { total: 0, ready: 0, failed: 0 };
  for (const pod of pods) {
    counts.total += 1;
    if (isKnownToRun(pod, isOffline)) counts.ready += 1;
    if (pod.status.phase === "Failed") counts.failed += 1;
  }
  return counts;
}
