/** Reads from a workload whether it is stopped, runs, or has ended. */
import { z } from "zod";
import { hasStopOrder } from "./container-order.ts";
import type { PlainObject } from "./manifests/manifest-object.ts";
import { stoppedLabel } from "./stopped-workload.ts";

const count = z.number().default(0);
const stateSchema = z.object({
  metadata: z.object({ generation: count }),
  spec: z.object({
    replicas: z.number().optional(),
    suspend: z.boolean().optional(),
    template: z.object({ spec: z.object({ nodeSelector: z.record(z.string(), z.string()).optional() }) }).optional(),
  }),
  status: z
    .object({
      observedGeneration: count,
      replicas: count,
      updatedReplicas: count,
      readyReplicas: count,
      desiredNumberScheduled: count,
      updatedNumberScheduled: count,
      numberReady: count,
      conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    })
    .prefault({}),
});

/** `ready`: all pods have the newest template, and are Ready. `completed` and `failed` are the ends of a Job. */
type WorkloadState = "stopped" | "starting" | "ready" | "completed" | "failed";

export function readWorkloadState(object: PlainObject): WorkloadState {
  const { metadata, spec, status } = stateSchema.parse(object);
  if (object.kind === "CronJob") return spec.suspend === true ? "stopped" : "ready";
  if (object.kind === "Job") {
    const has = (type: string) => status.conditions.some((each) => each.type === type && each.status === "True");
    if (has("Complete")) return "completed";
    if (has("Failed")) return "failed";
    return spec.suspend === true ? "stopped" : "starting";
  }
  if (hasStopOrder(object)) return "stopped";
  if (spec.replicas === 0 || spec.template?.spec.nodeSelector?.[stoppedLabel] !== undefined) return "stopped";
  const counts =
    object.kind === "DaemonSet"
      ? [status.desiredNumberScheduled, status.updatedNumberScheduled, status.numberReady]
      : [spec.replicas, status.replicas, status.updatedReplicas, status.readyReplicas];
  return status.observedGeneration >= metadata.generation && new Set(counts).size === 1 ? "ready" : "starting";
}

export function isWorkloadActive(workload: PlainObject): boolean {
  return ["starting", "ready"].includes(readWorkloadState(workload));
}
