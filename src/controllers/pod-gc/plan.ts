/** Finds pods that nobody else removes. */
import { isNodeReady, type Node } from "../../api/kinds/node.ts";
import type { Pod } from "../../api/kinds/pod.ts";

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

/** The oldest finished pods beyond `keptMax`. The others are kept for their logs and exit codes. */
export function finishedPodsBeyondLimit(finished: readonly Pod[], keptMax: number): readonly Pod[] {
  if (finished.length <= keptMax) return [];
  const age = ({ metadata }: Pod) => `${metadata.creationTimestamp ?? ""} ${metadata.namespace ?? ""}/${metadata.name}`;
  return finished.toSorted((a, b) => (age(a) < age(b) ? -1 : 1)).slice(0, finished.length - keptMax);
}
