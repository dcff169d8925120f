/** All parsed telemetry messages, as one union. */
import type { FleetSummary } from "#protocol/telemetry/fleet-summary.ts";
import type { Attention, EventNews } from "#protocol/telemetry/news.ts";
import type {
  Availability,
  NodeHistory,
  NodeMesh,
  NodeMetrics,
  NodeStatus,
} from "#protocol/telemetry/node-telemetry.ts";
import type { TelemetryTopic } from "#protocol/telemetry/topics.ts";
import type { ClaimTelemetry, PodTelemetry, WorkloadTelemetry } from "#protocol/telemetry/workload-telemetry.ts";

interface Named {
  readonly namespace: string;
  readonly name: string;
}

export type TelemetryMessage =
  | { readonly about: "fleet"; readonly content: FleetSummary }
  | { readonly about: "availability"; readonly node: string; readonly content: Availability }
  | { readonly about: "status"; readonly node: string; readonly content: NodeStatus }
  | { readonly about: "metrics"; readonly node: string; readonly content: NodeMetrics }
  | { readonly about: "mesh"; readonly node: string; readonly content: NodeMesh }
  | { readonly about: "bridges"; readonly node: string; readonly content: unknown }
  | { readonly about: "history"; readonly node: string; readonly content: NodeHistory }
  | ({ readonly about: "pod"; readonly content: PodTelemetry } & Named)
  | ({ readonly about: "workload"; readonly resource: string; readonly content: WorkloadTelemetry } & Named)
  | ({ readonly about: "claim"; readonly content: ClaimTelemetry } & Named)
  | { readonly about: "event"; readonly namespace: string; readonly content: EventNews }
  | { readonly about: "attention"; readonly id: string; readonly content: Attention }
  /** The history has a new or changed entry. */
  | { readonly about: "historyEntry" }
  | { readonly about: "nothing" }
  /** An empty message: the topic's object no longer exists. */
  | { readonly about: "gone"; readonly topic: TelemetryTopic };
