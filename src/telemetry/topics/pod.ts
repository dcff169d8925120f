import { type Pod, podStatusText, readyCount, restartCount } from "../../api/kinds/pod.ts";
import { formatTime } from "../../api/meta/time.ts";
import { podOwner } from "../../api/rules/pod-owner.ts";
import type { PodTelemetry } from "../../protocol/telemetry/workload-telemetry.ts";

export function podTelemetry(pod: Pod): PodTelemetry {
  const { metadata, spec, status } = pod;
  const message = messageOf(pod);
  const owner = podOwner(pod);
  return {
    uid: metadata.uid ?? "",
    phase: status.phase ?? "Unknown",
    status: podStatusText(pod),
    ...(message !== undefined && { message }),
    ...(spec.nodeName !== undefined && { node: spec.nodeName }),
    ...(status.podIP !== undefined && { address: status.podIP }),
    containers: spec.containers.map(({ name, image = "" }) => ({ name, image })),
    ready: readyCount(pod),
    restarts: restartCount(pod),
    ...(owner !== undefined && { owner }),
    created: metadata.creationTimestamp ?? formatTime(0),
  };
}

/** The first that something has to say about what went wrong. */
function messageOf({ status }: Pod): string | undefined {
  if (status.message !== undefined && status.message !== "") return status.message;
  for (const { state } of [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]) {
    const message = state.waiting?.message ?? state.terminated?.message;
    if (message !== undefined && message !== "") return message;
  }
  const unscheduled = status.conditions?.find(({ type, status }) => type === "PodScheduled" && status === "False");
  return unscheduled?.message === "" ? undefined : unscheduled?.message;
}
