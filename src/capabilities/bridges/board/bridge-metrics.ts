/** The Prometheus metrics of the bridges that run on a board. */
import type { MetricFamily, Sample } from "#lib/metrics.ts";
import type { BridgeTelemetry } from "#protocol/telemetry/bridge-telemetry.ts";
import { bridgeProblems } from "../contract/bridge-summary.ts";

type Value = Pick<Sample, "value"> & Partial<Pick<Sample, "labels">>;

export function buildBridgeMetrics(bridges: readonly BridgeTelemetry[]): MetricFamily[] {
  const buildFamily = (name: string, help: string, read: (bridge: BridgeTelemetry) => readonly Value[]) => ({
    name,
    help,
    samples: bridges.flatMap((bridge) =>
      read(bridge).map(({ value, labels }) => ({
        labels: { namespace: bridge.namespace, bridge: bridge.name, ...labels },
        value,
      })),
    ),
  });
  return [
    buildFamily("bramble_bridge_connected", "1 while the bridge is connected to its destination.", (bridge) => [
      { value: Number(bridge.isConnected) },
    ]),
    buildFamily("bramble_bridge_backlog_messages", "Messages that the destination has not acknowledged.", (bridge) => [
      { value: bridge.backlogMessages },
    ]),
    buildFamily("bramble_bridge_backlog_bytes", "The size of the backlog on the disk.", (bridge) => [
      { value: bridge.backlogBytes },
    ]),
    buildFamily("bramble_bridge_oldest_age_seconds", "The age of the backlog's oldest message.", (bridge) => [
      { value: bridge.oldestAgeSeconds ?? 0 },
    ]),
    buildFamily("bramble_bridge_parked_messages", "Messages of the backlog that did not get through.", (bridge) => [
      { value: bridge.parked?.messages ?? 0 },
    ]),
    buildFamily("bramble_bridge_delivered_total", "Messages that the destination has acknowledged.", (bridge) => [
      { value: bridge.delivered },
    ]),
    buildFamily("bramble_bridge_dropped_total", "Lost messages, by cause.", ({ dropped }) =>
      Object.entries(dropped).map(([cause, value]) => ({ value, labels: { cause } })),
    ),
    buildFamily("bramble_bridge_problem", "1 while the bridge has this problem.", ({ problems }) =>
      bridgeProblems.map((problem) => ({ value: Number(problems.includes(problem)), labels: { problem } })),
    ),
  ];
}
