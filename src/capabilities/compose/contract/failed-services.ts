/** Finds the services that an apply starts again, as `docker compose up` does. */
import { z } from "zod";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { appNameLabel } from "./annotations.ts";
import { lifecycleAnnotation } from "./lifecycle.ts";
import { readProjectLabel } from "./workload-data.ts";

const statusSchema = z
  .object({
    phase: z.string().optional(),
    conditions: z.array(z.object({ type: z.string(), status: z.string(), reason: z.string().optional() })).optional(),
    containerStatuses: z.array(z.object({ state: z.object({ terminated: z.unknown().optional() }) })).optional(),
  })
  .catch({});

/** Whether `live` is a Compose service's Job that has used up its attempts. */
export function isFailedComposeJob(live: PlainObject): boolean {
  if (live.kind !== "Job" || readProjectLabel(live) === undefined) return false;
  const { conditions = [] } = statusSchema.parse(live["status"]);
  return conditions.some(({ type, status }) => (type === "Failed" || type === "FailureTarget") && status === "True");
}

/** Whether the pod is not Ready because a container has ended. */
function isEndedPod(live: PlainObject): boolean {
  if (live.kind !== "Pod" || live.metadata["deletionTimestamp"] !== undefined) return false;
  if (live.metadata.annotations?.[lifecycleAnnotation.key] === undefined) return false;
  const { phase, conditions = [], containerStatuses = [] } = statusSchema.parse(live["status"]);
  const isReady = conditions.some(({ type, status }) => type === "Ready" && status === "True");
  return phase === "Running" && !isReady && containerStatuses.some(({ state }) => state.terminated !== undefined);
}

/** Whether `live`, an object of the project's namespace, must run again when `objects` are applied. */
export function mustRunAgain(live: PlainObject, objects: readonly PlainObject[]): boolean {
  const { name, labels } = live.metadata;
  if (isFailedComposeJob(live)) return objects.some(({ kind, metadata }) => kind === "Job" && metadata.name === name);
  const isOwner = ({ kind, metadata }: PlainObject) =>
    (kind === "Deployment" || kind === "DaemonSet") && metadata.name === labels?.[appNameLabel];
  return isEndedPod(live) && objects.some(isOwner);
}
