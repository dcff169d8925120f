/** The state of the fleet, computed from messages only, with the times of their arrival. Never changed in place. */
import type { FleetSummary } from "#protocol/telemetry/fleet-summary.ts";
import type { Attention, EventNews } from "#protocol/telemetry/news.ts";
import type { Availability, NodeMesh, NodeMetrics, NodeStatus } from "#protocol/telemetry/node-telemetry.ts";
import type { ClaimTelemetry, PodTelemetry, WorkloadTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import type { MetricSample } from "./metric-history.ts";

/** A measurement with its time in milliseconds: by the browser's clock, or by the node's for retained messages. */
export interface Measured<T> {
  readonly content: T;
  readonly atMs: number;
}

export interface BoardState {
  readonly node: string;
  readonly availability?: Availability;
  readonly status?: NodeStatus;
  readonly metrics?: NodeMetrics;
  readonly mesh?: Measured<NodeMesh>;
  /** The topic `bridges`. The section that shows it parses it, so that the first page does not load its schema. */
  readonly bridges?: unknown;
  /** When the node's last live message arrived; absent while there are only retained ones. */
  readonly lastMessageMs?: number;
  /** The longest interval between the node's latest measurements, in milliseconds; absent until two have arrived. */
  readonly rhythmMs?: number;
  /** Measurements of the last day and since the page was opened, oldest first. */
  readonly history: readonly MetricSample[];
}

export interface PodState extends PodTelemetry {
  /** The namespace and name, such as `default/hello-x2k`. */
  readonly key: string;
  readonly namespace: string;
  readonly name: string;
}

export interface WorkloadState extends WorkloadTelemetry {
  /** The namespace, resource and name, such as `default/daemonsets/hello`. */
  readonly key: string;
  readonly namespace: string;
  readonly resource: string;
  readonly name: string;
}

export interface ClaimState extends ClaimTelemetry {
  readonly key: string;
  readonly namespace: string;
  readonly name: string;
}

export interface AttentionState extends Attention {
  readonly id: string;
}

export interface NewsState extends EventNews {
  readonly namespace: string;
  /** Increases with every event received by this page. */
  readonly number: number;
}

export interface FleetState {
  readonly summary?: FleetSummary;
  readonly boards: ReadonlyMap<string, BoardState>;
  readonly pods: ReadonlyMap<string, PodState>;
  readonly workloads: ReadonlyMap<string, WorkloadState>;
  readonly claims: ReadonlyMap<string, ClaimState>;
  readonly attention: ReadonlyMap<string, AttentionState>;
  /** The latest events, newest first; at most `newsMax`. */
  readonly news: readonly NewsState[];
  /** The number of messages about the history. A timeline reads it again when this changes. */
  readonly historyNews: number;
  /** The number of invalid messages. */
  readonly misunderstood: number;
}

export const newsMax = 500;

export const emptyFleet: FleetState = {
  boards: new Map(),
  pods: new Map(),
  workloads: new Map(),
  claims: new Map(),
  attention: new Map(),
  news: [],
  historyNews: 0,
  misunderstood: 0,
};
