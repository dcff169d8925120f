/**
 * All public topics with their schemas and descriptions. `docs/mqtt.md` and the exported JSON Schemas are made from it.
 */

import type { z } from "zod";
import { boardJobTelemetrySchema } from "./board-job-telemetry.ts";
import { nodeBridgesSchema } from "./bridge-telemetry.ts";
import { fleetSummarySchema } from "./fleet-summary.ts";
import { historyEntrySchema } from "./history-entry.ts";
import { attentionSchema, eventNewsSchema } from "./news.ts";
import {
  availabilitySchema,
  nodeHistorySchema,
  nodeMeshSchema,
  nodeMetricsSchema,
  nodeStatusSchema,
  uplinkUseSchema,
} from "./node-telemetry.ts";
import { claimTelemetrySchema, podTelemetrySchema, workloadTelemetrySchema } from "./workload-telemetry.ts";

export interface CataloguedTopic {
  /** The topic below the telemetry root, with placeholders such as `<node>`. */
  readonly pattern: string;
  /** The topic's title, which is also the name of its exported schema. */
  readonly title: string;
  readonly schema: z.ZodType;
  readonly retained: boolean;
  /** Set if the payload is plain text instead of JSON. */
  readonly plain?: true;
  readonly description: string;
}

export const telemetryCatalogue: readonly CataloguedTopic[] = [
  {
    pattern: "fleet",
    title: "fleet-summary",
    schema: fleetSummarySchema,
    retained: true,
    description: "The fleet as a whole: its leader and voters, and the numbers of boards and pods by state.",
  },
  {
    pattern: "availability",
    title: "fleet-availability",
    schema: availabilitySchema,
    retained: true,
    plain: true,
    description:
      "`online`. On [your own broker](guides/monitoring.md#your-own-broker-and-home-assistant), a last will changes it to `offline`.",
  },
  {
    pattern: "nodes/<node>/availability",
    title: "availability",
    schema: availabilitySchema,
    retained: true,
    plain: true,
    description:
      "`online` or `offline`, and nothing else. If a board falls silent, its last will changes this to `offline`.",
  },
  {
    pattern: "nodes/<node>/status",
    title: "node-status",
    schema: nodeStatusSchema,
    retained: true,
    description: "The board's state, hardware and software.",
  },
  {
    pattern: "nodes/<node>/metrics",
    title: "node-metrics",
    schema: nodeMetricsSchema,
    retained: true,
    description: "Measurements of the board, at its own interval.",
  },
  {
    pattern: "nodes/<node>/mesh",
    title: "node-mesh",
    schema: nodeMeshSchema,
    retained: true,
    description: "The boards that it reaches over WireGuard, and when it last heard from each.",
  },
  {
    pattern: "nodes/<node>/history",
    title: "node-history",
    schema: nodeHistorySchema,
    retained: true,
    description:
      "Measurements of the last day: one a minute for the last hour, and averages of 15 minutes before that. Updated every five minutes.",
  },
  {
    pattern: "nodes/<node>/uplink",
    title: "node-uplink",
    schema: uplinkUseSchema,
    retained: true,
    description:
      "The bytes that the board has moved over its uplink this month, by purpose. Updated with every 20th measurement.",
  },
  {
    pattern: "nodes/<node>/bridges",
    title: "node-bridges",
    schema: nodeBridgesSchema,
    retained: true,
    description:
      "The [MqttBridges](guides/readings.md) that run on the board, with each measurement. An empty message follows when the last one has stopped.",
  },
  {
    pattern: "namespaces/<namespace>/pods/<pod>",
    title: "pod",
    schema: podTelemetrySchema,
    retained: true,
    description: "A pod. An empty message follows when it is deleted.",
  },
  {
    pattern: "namespaces/<namespace>/workloads/<resource>/<name>",
    title: "workload",
    schema: workloadTelemetrySchema,
    retained: true,
    description:
      "A workload, its verdict, and the progress of its rollout. An empty message follows when it is deleted. With the resource `projects`, it is a whole Compose application with its revision, and counts boards instead of pods.",
  },
  {
    pattern: "namespaces/<namespace>/claims/<claim>",
    title: "claim",
    schema: claimTelemetrySchema,
    retained: true,
    description: "A persistent volume claim. An empty message follows when it is deleted.",
  },
  {
    pattern: "namespaces/<namespace>/boardjobs/<name>/runs",
    title: "board-job",
    schema: boardJobTelemetrySchema,
    retained: true,
    description: "The results of a BoardJob, without logs. An empty message follows when it is deleted.",
  },
  {
    pattern: "namespaces/<namespace>/events",
    title: "event",
    schema: eventNewsSchema,
    retained: false,
    description: "New Kubernetes events. Earlier ones are available from the API.",
  },
  {
    pattern: "attention/<id>",
    title: "attention",
    schema: attentionSchema,
    retained: true,
    description: "A problem that needs a person's attention. An empty message follows when it is solved.",
  },
  {
    pattern: "history",
    title: "history-entry",
    schema: historyEntrySchema,
    retained: false,
    description:
      "New entries of the [history](guides/monitoring.md#what-happened) about boards and the fleet. An entry comes again when it changes or ends.",
  },
  {
    pattern: "namespaces/<namespace>/history",
    title: "namespace-history-entry",
    schema: historyEntrySchema,
    retained: false,
    description: "The same for a namespace, except entries about Secrets and roles.",
  },
];
