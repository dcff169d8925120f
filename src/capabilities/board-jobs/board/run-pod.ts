/** The pod of a run: how it is made, what it needs, and what its status says about the run. Pure. */
import { runUidPrefix } from "#agent/slice/run-pods.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isDisrupted } from "#api/kinds/pod-disruption.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import { formatTime } from "#api/meta/time.ts";
import type { Run } from "../contract/run.ts";
import type { RunEnd } from "./record.ts";

/** `unique` is a text that no other pod of the board has had. Its first digits must differ too: they name the pod's interface. */
export function makeRunPod(model: Pod, jobName: string, run: Run, node: string, unique: string): Pod {
  const metadata = {
    ...model.metadata,
    name: `${jobName}-${run.number}`,
    uid: `${runUidPrefix}${unique}`,
    creationTimestamp: formatTime(run.startedMs ?? 0),
  };
  return { ...model, metadata, spec: { ...model.spec, nodeName: node } };
}

/** Returns how the run has ended; undefined while it goes on. After `wasCutOff`, it does not go on. */
export function readRunEnd(pod: Pod, status: PodStatus, wasCutOff: boolean): RunEnd | undefined {
  if (status.phase === "Succeeded") return { outcome: "Succeeded", exitCode: 0 };
  if (status.phase !== "Failed") return wasCutOff ? interruption : undefined;
  if (status.reason === "DeadlineExceeded") return { outcome: "TimedOut", message: status.message };
  if (status.reason !== undefined) return { outcome: "Failed", message: `${status.reason}: ${status.message ?? ""}` };
  if (isDisrupted({ status })) return interruption;
  // Sidecars are stopped at the end, so their exit codes say nothing.
  const sidecars = pod.spec.initContainers?.filter(({ restartPolicy }) => restartPolicy === "Always") ?? [];
  const failed = listContainers(status).find(
    ({ name, state }) => state.terminated?.exitCode && !sidecars.some((sidecar) => sidecar.name === name),
  );
  const { exitCode, reason = "Error", message } = failed?.state.terminated ?? {};
  if (failed === undefined || (wasCutOff && exitCode === 137 && reason !== "OOMKilled")) return interruption;
  // Only here is the message the engine's, and not the container's own output.
  if (reason === "StartError" && message !== undefined)
    return { outcome: "Failed", exitCode, message: `the container ${failed.name} could not start: ${message}` };
  const cause = reason === "Error" ? "" : ` (${reason})`;
  return {
    outcome: "Failed",
    exitCode,
    message: `the container ${failed.name} ended with exit code ${exitCode}${cause}`,
  };
}

export const interruption: RunEnd = {
  outcome: "Interrupted",
  message: "the board or its engine stopped during the run, which is not repeated",
};

/** Returns why a container of the pod cannot start, such as a missing Secret. */
export function describeWait(status: PodStatus): string | undefined {
  const waits = listContainers(status).flatMap(({ state }) => state.waiting ?? []);
  const { reason, message } = waits.find((wait) => wait.message !== undefined) ?? {};
  return message && `${reason}: ${message}`;
}

function listContainers({ initContainerStatuses = [], containerStatuses = [] }: PodStatus) {
  return [...initContainerStatuses, ...containerStatuses];
}
