/** Finds pods that nobody else removes. */
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { claimsOfPod } from "#api/pod-claims.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";

/** Kubernetes' taint with which an administrator marks a node as shut down. */
const outOfServiceTaint = "node.kubernetes.io/out-of-service";

/**
 * Whether the pod's board will never report that the pod has ended, because the board is deleted or out of service.
 * Such a pod is removed without that report. `node` is the pod's node.
 */
export function isOnDeadBoard(pod: Pod, node: Node | undefined): boolean {
  if (pod.spec.nodeName === undefined) return false;
  if (node === undefined) return true;
  return pod.metadata.deletionTimestamp !== undefined && isOutOfService(node);
}

export function isOutOfService(node: Node): boolean {
  const isTainted = node.spec.taints?.some(({ key }) => key === outOfServiceTaint) === true;
  return isTainted && !isNodeReady(node);
}

/** Whether the pod was deleted, but its board is away and cannot confirm its end. */
export function endsOnAwayBoard(pod: Pod, node: Node | undefined): boolean {
  return isTerminating(pod) && !isPodFinished(pod) && node !== undefined && !isNodeReady(node);
}

/** What surrounds a pod for which `endsOnAwayBoard` holds. */
export interface RemovalFacts {
  readonly isNamespaceEnding: boolean;
  /** Whether a StatefulSet would create a second pod of this name. */
  readonly hasStatefulSet: boolean;
  readonly claim: (name: string) => PersistentVolumeClaim | undefined;
  readonly volume: (name: string) => PersistentVolume | undefined;
}

/**
 * Whether the pod is removed without its board's report, because the deletion of its namespace or of a claim waits for
 * it. At its return, the board ends the pod before it starts another writer, or moves a volume to the trash. But it
 * cannot keep other boards from a server's export, so a pod stays unless it is known to write to none.
 */
export function mayGoUnconfirmed(pod: Pod, facts: RemovalFacts): boolean {
  const holdsClaim = claimsOfPod(pod).some(({ name }) => facts.claim(name)?.metadata.deletionTimestamp !== undefined);
  if (!facts.isNamespaceEnding && (!holdsClaim || facts.hasStatefulSet)) return false;
  return listWrittenData(pod).every(({ nfs, persistentVolumeClaim }) => {
    if (persistentVolumeClaim === undefined) return nfs === undefined;
    return isKnownToHaveNoExport(facts.claim(persistentVolumeClaim.claimName), facts);
  });
}

function isKnownToHaveNoExport(claim: PersistentVolumeClaim | undefined, facts: RemovalFacts): boolean {
  if (claim === undefined) return false;
  if (claim.spec.volumeName === undefined) return true;
  const volume = volumeOfClaim(claim, facts.volume);
  return volume !== undefined && volume.spec.nfs === undefined;
}

/** The oldest finished pods beyond `keptMax`. The others are kept for their logs and exit codes. */
export function finishedPodsBeyondLimit(finished: readonly Pod[], keptMax: number): readonly Pod[] {
  if (finished.length <= keptMax) return [];
  const age = ({ metadata }: Pod) => `${metadata.creationTimestamp ?? ""} ${metadata.namespace ?? ""}/${metadata.name}`;
  return finished.toSorted((a, b) => (age(a) < age(b) ? -1 : 1)).slice(0, finished.length - keptMax);
}
