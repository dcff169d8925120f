import { type Pod, podStatusText, readyCount, restartCount } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import { describeLastExit, firstLine, publicStateMessage } from "#api/rules/pod-output.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import type { PodDownload } from "#protocol/telemetry/carriers.ts";
import { findPodVersion } from "#protocol/telemetry/running-versions.ts";
import type { PodTelemetry } from "#protocol/telemetry/workload-telemetry.ts";

/** Builds a pod's payload. `downloads` are the image downloads on the pod's board. */
export function podTelemetry(pod: Pod, downloads: readonly PodDownload[] = []): PodTelemetry {
  const { metadata, spec, status } = pod;
  const owner = podOwner(pod);
  const download = findDownload(pod, downloads);
  const version = findPodVersion(pod);
  const otherImages = new Set(imageUsesOf(pod).map(({ image }) => image));
  for (const { image = "" } of spec.containers) otherImages.delete(image);
  return {
    uid: metadata.uid ?? "",
    phase: status.phase ?? "Unknown",
    status: podStatusText(pod),
    ...findError(pod),
    ...(spec.nodeName !== undefined && { node: spec.nodeName }),
    ...(status.podIP !== undefined && { address: status.podIP }),
    containers: spec.containers.map(({ name, image = "" }) => ({ name, image })),
    ...(otherImages.size > 0 && { otherImages: [...otherImages] }),
    ...(version !== undefined && { version }),
    ready: readyCount(pod),
    restarts: restartCount(pod),
    ...(download !== undefined && { download }),
    ...(owner !== undefined && { owner }),
    created: metadata.creationTimestamp ?? formatTime(0),
  };
}

/** Finds a pod's image download. Ignores it once the pod no longer waits, because its last message may be lost. */
function findDownload({ metadata, status }: Pod, downloads: readonly PodDownload[]): PodTelemetry["download"] {
  const found = downloads.find(({ namespace, pod }) => namespace === metadata.namespace && pod === metadata.name);
  const isWaiting = status.phase === "Pending" || status.containerStatuses?.some(({ state }) => !state.running);
  if (found === undefined || !isWaiting) return undefined;
  const { namespace: _, pod: __, ...download } = found;
  return download;
}

/** Returns the first error message of the pod, its containers or the scheduler. */
function findError({ status }: Pod): Pick<PodTelemetry, "message" | "crashed"> {
  if (status.message !== undefined && status.message !== "") return { message: firstLine(status.message) };
  for (const container of [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]) {
    const { name, state } = container;
    // The message of a back-off only repeats the names of the container and the pod.
    if (state.waiting?.reason === "CrashLoopBackOff")
      return { message: `the container ${name} ${describeLastExit(container) ?? "has crashed"}`, crashed: name };
    const message = publicStateMessage(state);
    if (message !== undefined && message !== "") return { message };
  }
  const unscheduled = status.conditions?.find(({ type, status }) => type === "PodScheduled" && status === "False");
  return unscheduled?.message ? { message: unscheduled.message } : {};
}
