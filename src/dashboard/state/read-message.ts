/** Parses an MQTT message with the schema of its topic. */

import type { z } from "zod";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { fleetSummarySchema } from "#protocol/telemetry/fleet-summary.ts";
import { attentionSchema, eventNewsSchema } from "#protocol/telemetry/news.ts";
import {
  availabilitySchema,
  nodeHistorySchema,
  nodeMeshSchema,
  nodeMetricsSchema,
  nodeStatusSchema,
} from "#protocol/telemetry/node-telemetry.ts";
import { type NodeTopicName, parseTelemetryTopic } from "#protocol/telemetry/topics.ts";
import {
  claimTelemetrySchema,
  podTelemetrySchema,
  workloadTelemetrySchema,
} from "#protocol/telemetry/workload-telemetry.ts";
import type { TelemetryMessage } from "./telemetry-message.ts";

/** A message as received from the broker. */
export interface RawMessage {
  readonly topic: string;
  readonly payload: string;
  /** Whether the message was retained, and so sent at an earlier time. */
  readonly isRetained: boolean;
}

/** Parses a message. Undefined for an unknown topic, or a payload that does not match the topic's schema. */
export function readMessage(fleet: string, { topic: text, payload }: RawMessage): TelemetryMessage | undefined {
  const topic = parseTelemetryTopic(fleet, text);
  if (topic === undefined) return undefined;
  if (payload === "") return { about: "gone", topic };
  switch (topic.about) {
    case "fleet":
      return parseContent({ about: "fleet" }, fleetSummarySchema, parseJsonOrUndefined(payload));
    // The fleet's availability is ignored, because the page's own connection state is more informative.
    // The pages of BoardJobs read the API, which has the logs too.
    case "fleetAvailability":
    case "boardJob":
      return { about: "nothing" };
    case "node":
      return parseNodeMessage(topic.node, topic.what, payload);
    case "pod":
      return parseContent({ ...topic, about: "pod" }, podTelemetrySchema, parseJsonOrUndefined(payload));
    case "workload":
      return parseContent({ ...topic, about: "workload" }, workloadTelemetrySchema, parseJsonOrUndefined(payload));
    case "claim":
      return parseContent({ ...topic, about: "claim" }, claimTelemetrySchema, parseJsonOrUndefined(payload));
    case "event":
      return parseContent({ ...topic, about: "event" }, eventNewsSchema, parseJsonOrUndefined(payload));
    case "history":
      return { about: "historyEntry" };
    case "attention":
      return parseContent({ ...topic, about: "attention" }, attentionSchema, parseJsonOrUndefined(payload));
  }
}

function parseNodeMessage(node: string, what: NodeTopicName, payload: string): TelemetryMessage | undefined {
  switch (what) {
    case "availability":
      return parseContent({ about: "availability", node }, availabilitySchema, payload);
    case "status":
      return parseContent({ about: "status", node }, nodeStatusSchema, parseJsonOrUndefined(payload));
    case "metrics":
      return parseContent({ about: "metrics", node }, nodeMetricsSchema, parseJsonOrUndefined(payload));
    case "mesh":
      return parseContent({ about: "mesh", node }, nodeMeshSchema, parseJsonOrUndefined(payload));
    case "bridges":
      return { about: "bridges", node, content: parseJsonOrUndefined(payload) };
    case "uplink":
      return { about: "nothing" };
    case "history":
      return parseContent({ about: "history", node }, nodeHistorySchema, parseJsonOrUndefined(payload));
  }
}

function parseContent<P extends object, S>(
  place: P,
  schema: z.ZodType<S>,
  value: unknown,
): (P & { content: S }) | undefined {
  const parsed = schema.safeParse(value);
  return parsed.success ? { ...place, content: parsed.data } : undefined;
}
