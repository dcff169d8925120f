/**
 * Keeps a pod off a claim while an earlier writer is shutting down. A ReplicaSet replaces a deleted or evicted pod
 * at once, whatever its Deployment's strategy, and two servers on the same files destroy a database. Pure.
 */
import { workloadOf } from "#agent/pod/observed-pod.ts";
import { StepError } from "#agent/pod/step-error.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { containersOf } from "#api/kinds/pod-state.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";

/** A pod that has a volume, or waits for it. */
export interface VolumeUser {
  readonly pod: Pod;
  readonly isEnding: boolean;
}

/**
 * Lists the ending pods for which `pod` waits before it writes to the claim. They may be of any workload, as after a
 * renaming. Only replicas that share a claim do not wait for one another.
 */
export function listPredecessors(pod: Pod, claim: string, users: readonly VolumeUser[]): readonly Pod[] {
  if (!writesTo(pod, claim)) return [];
  const workload = workloadOf(pod);
  const others = users.filter((user) => user.pod.metadata.uid !== pod.metadata.uid);
  const isReplica = (user: VolumeUser) => workload !== undefined && workloadOf(user.pod) === workload;
  const hasStayingReplica = others.some((user) => isReplica(user) && !user.isEnding);
  return others
    .filter((user) => user.isEnding && writesTo(user.pod, claim) && !(isReplica(user) && hasStayingReplica))
    .map((user) => user.pod);
}

export function waitingError({ metadata }: Pod): StepError {
  return new StepError("FailedMount", `waiting for the end of pod ${metadata.name}`, { isPassing: true });
}

/** Whether this container of the pod may write to the claim. */
export function isWritingContainer(pod: Pod, name: string, claim: string): boolean {
  const containers = containersOf(pod).filter((container) => container.name === name);
  return writesTo({ ...pod, spec: { ...pod.spec, containers, initContainers: [] } }, claim);
}

function writesTo(pod: Pod, claim: string): boolean {
  return listWrittenData(pod).some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === claim);
}
