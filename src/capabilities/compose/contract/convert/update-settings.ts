/** How a service is updated: `deploy.update_config`, and the labels that are settings of its workload. */
import { autoRollbackAnnotation, steeringAnnotations } from "#capabilities/rollouts/contract/annotations.ts";
import { restartAnnotation } from "#capabilities/rollouts/contract/values/variant.ts";
import { parseDurationSeconds } from "../units.ts";
import type { Value } from "../value.ts";
import type { Conversion, Fields } from "./conversion.ts";
import type { DraftPod } from "./draft-pod.ts";

/** These have an effect only on a workload, so they go there from a service's `labels` too, and not into its pods. */
export const workloadLabels: readonly string[] = [...steeringAnnotations, restartAnnotation];

/** The annotations of the pod's workload, unless that is a Job. */
export function readUpdateAnnotations(pod: DraftPod, conversion: Conversion): Fields {
  const labels = listWorkloadLabels(pod).map((label) => [label.key, label.text()]);
  return {
    ...(asksForRollback(pod, conversion) && { [autoRollbackAnnotation]: "true" }),
    ...Object.fromEntries(labels),
  };
}

export function warnOfJobLabels(pod: DraftPod, conversion: Conversion): void {
  const deployed = workloadLabels.flatMap((key) => pod.main.get("deploy", "labels", key) ?? []);
  for (const label of [...listWorkloadLabels(pod), ...deployed])
    conversion.note(
      label,
      `${label.key} has no effect, because ${pod.main.key} runs once, as a Job: remove it, or write \`restart: always\``,
    );
}

/** Lists those outside the main service's `deploy.labels`, which all go to the workload. The main service's come last. */
function listWorkloadLabels({ services, main }: DraftPod): Value[] {
  return services
    .toReversed()
    .flatMap((service) => [
      service.get("annotations"),
      service.get("labels"),
      service === main ? undefined : service.get("deploy", "labels"),
    ])
    .flatMap((all) => workloadLabels.flatMap((key) => all?.get(key) ?? []));
}

/** Whether one of the pod's services has `failure_action: rollback`. */
export function asksForRollback({ services }: DraftPod, conversion: Conversion): boolean {
  const actions = services.flatMap((service) => service.get("deploy", "update_config", "failure_action") ?? []);
  for (const action of actions) {
    if (!["rollback", "pause", "continue"].includes(action.text()))
      throw action.error(`failure_action is ${action.quotedText()}: write rollback, pause or continue`);
    if (action.text() === "continue")
      conversion.note(
        action,
        "failure_action: continue has no effect, because an update waits for a failed pod: remove it",
      );
  }
  return actions.some((action) => action.text() === "rollback");
}

/**
 * The fields of a Deployment or DaemonSet that set its pace. As with Compose, the old container ends before the new one
 * starts, unless `update_config` says otherwise.
 */
export function convertUpdatePace(pod: DraftPod, conversion: Conversion): Fields {
  const update = pod.main.get("deploy", "update_config");
  const batch = update?.get("parallelism")?.asCount() ?? 1;
  const count = batch === 0 ? "100%" : batch;
  const startsFirst = readStartsFirst(update?.get("order"), pod, conversion);
  const delay = update?.get("delay");
  // Swarm waits only between containers.
  const hasSeveral = pod.isGlobal || pod.replicas > 1;
  const minReadySeconds = (hasSeveral && delay && parseDurationSeconds(delay)) || undefined;
  const type = "RollingUpdate";
  if (pod.isGlobal)
    return {
      minReadySeconds,
      updateStrategy: batch === 1 ? undefined : { type, rollingUpdate: { maxUnavailable: count } },
    };
  const rollingUpdate = startsFirst ? { maxSurge: count, maxUnavailable: 0 } : { maxSurge: 0, maxUnavailable: count };
  return { minReadySeconds, strategy: startsFirst || hasSeveral ? { type, rollingUpdate } : { type: "Recreate" } };
}

function readStartsFirst(order: Value | undefined, { isGlobal }: DraftPod, conversion: Conversion): boolean {
  if (order === undefined || order.text() === "stop-first") return false;
  if (order.text() !== "start-first")
    conversion.note(order, `order ${order.quotedText()} has no effect: write stop-first or start-first`);
  else if (isGlobal)
    conversion.note(
      order,
      "order: start-first has no effect on a global service, because both containers would use the board's ports and folders: remove it",
    );
  return order.text() === "start-first";
}
