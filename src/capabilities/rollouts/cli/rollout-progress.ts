/** Describes a rollout's progress from the workload's status, in the words of `kubectl rollout status`. */

import { z } from "zod";
import { rolloutWaitMessage } from "#api/rules/daemon-set/boards-reached.ts";
import { findSuccessorWait } from "#api/rules/successor-wait.ts";
import { hasEarlierRevision } from "#api/rules/workload-revisions.ts";
import { RolloutError } from "#cli/objects/exit-code.ts";
import type { PlainObject } from "#cli/objects/plain-object.ts";

const workloadSchema = z.object({
  metadata: z.looseObject({ generation: z.number().default(0) }),
  spec: z.looseObject({
    replicas: z.number().optional(),
    updateStrategy: z
      .looseObject({
        rollingUpdate: z.looseObject({ partition: z.number().optional() }).optional(),
      })
      .optional(),
  }),
  status: z
    .looseObject({
      observedGeneration: z.number().default(0),
      desiredNumberScheduled: z.number().default(0),
      updatedNumberScheduled: z.number().default(0),
      numberAvailable: z.number().default(0),
      replicas: z.number().default(0),
      updatedReplicas: z.number().default(0),
      availableReplicas: z.number().default(0),
      conditions: z
        .array(
          z.looseObject({ type: z.string().optional(), reason: z.string().optional(), message: z.string().optional() }),
        )
        .default([]),
    })
    .prefault({}),
});

/** Whether the workload's controller has seen its last change. */
export function isGenerationObserved(object: PlainObject): boolean {
  const { metadata, status } = workloadSchema.parse(object);
  return status.observedGeneration >= metadata.generation;
}

/**
 * Returns a progress line, and whether the rollout is complete. Throws `RolloutError` if it is stuck. `subject` names the
 * workload in the line. The status counts `pinned` boards as updated, and the line leaves them out.
 */
export function describeRolloutProgress(
  kind: string,
  name: string,
  object: PlainObject,
  subject = `${kind} "${name}"`,
  pinned = 0,
): { done: boolean; line: string } {
  const { spec, status } = workloadSchema.parse(object);
  if (!isGenerationObserved(object)) return { done: false, line: `Waiting for ${kind} spec update to be observed...` };
  const isDaemonSet = kind === "daemonset" || kind === "project";
  const pods = kind === "project" ? "boards" : "pods";
  const wanted = isDaemonSet ? status.desiredNumberScheduled : (spec.replicas ?? 1);
  // A StatefulSet leaves the pods below its partition as they are.
  const partition = Math.min(spec.updateStrategy?.rollingUpdate?.partition ?? 0, wanted);
  const updated = isDaemonSet ? status.updatedNumberScheduled : status.updatedReplicas;
  const available = isDaemonSet ? status.numberAvailable : status.availableReplicas;
  const stuck = status.conditions.find(({ reason }) => reason === "ProgressDeadlineExceeded");
  const successor = findSuccessorWait(status.conditions);
  if (stuck !== undefined) {
    const advice = hasEarlierRevision(`${kind}s`, object.metadata)
      ? `Undo it with \`bramble rollout undo ${kind} ${name}\``
      : `See why with \`bramble describe ${kind} ${name}\``;
    const cause = successor === undefined ? "" : ` The old pod keeps running, because ${successor.message}.`;
    throw new RolloutError(`${stuck.message ?? "The rollout is stuck."}${cause} ${advice}`);
  }
  const waiting = `Waiting for ${subject} rollout to finish:`;
  const wait = successor?.message ?? rolloutWaitMessage(status.conditions);
  const why = wait === undefined ? "" : ` (${wait})`;
  if (updated < wanted - partition)
    return {
      done: false,
      line: `${waiting} ${Math.max(0, updated - pinned)} out of ${wanted - partition - pinned} ${kind === "project" ? pods : "new pods"} have been updated...${why}`,
    };
  if (kind === "deployment" && status.replicas > updated)
    return { done: false, line: `${waiting} ${status.replicas - updated} old replicas are pending termination...` };
  if (available < wanted)
    return { done: false, line: `${waiting} ${available} of ${wanted} updated ${pods} are available...` };
  return { done: true, line: `${subject} successfully rolled out` };
}
