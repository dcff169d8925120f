/** The taints of unhealthy or unreachable nodes, and the default tolerations of pods. */
import type { Toleration } from "../../kinds/affinity.ts";
import type { Taint } from "../../kinds/taint.ts";

/** The board is connected, and reports that it cannot run pods. */
export const notReadyTaint = "node.kubernetes.io/not-ready";
/** The board is not connected to any voter. */
export const unreachableTaint = "node.kubernetes.io/unreachable";

/** The reason in the Ready condition of a pod that is unready because its board is not connected. */
export const boardUnreachable = "BoardUnreachable";

/** The reason in the Ready condition of a Node whose board was replaced, until the new one reports. */
export const boardReplaced = "BoardReplaced";

/** A disk of the board is full. */
export const diskPressureTaint = "node.kubernetes.io/disk-pressure";

/** The taints of a board that is low on memory, or on process IDs. */
export const memoryPressureTaint = "node.kubernetes.io/memory-pressure";
export const pidPressureTaint = "node.kubernetes.io/pid-pressure";

/** The Node condition and taint for a board whose pods cannot reach other pods or be reached by them. */
export const networkUnavailable = "NetworkUnavailable";
export const networkUnavailableTaint = "node.kubernetes.io/network-unavailable";

/** The reason of the NetworkUnavailable condition when the fleet has no pod addresses left for the board. */
export const noPodAddresses = "CIDRNotAvailable";

/** Whether the node has the network-unavailable taint. A fault that all boards share sets only the condition. */
export function lacksNetwork({ spec }: { readonly spec: { readonly taints?: readonly Taint[] | undefined } }): boolean {
  return spec.taints?.some(({ key }) => key === networkUnavailableTaint) === true;
}

/** The default toleration time. Kubernetes uses 300 s, but loss is detected in seconds and most boards return within 60. */
const defaultSeconds = 60;

/** Adds default tolerations for the not-ready and unreachable taints. Returns the same list if it has both. */
export function withBoardTolerations(tolerations: readonly Toleration[] = []): readonly Toleration[] {
  const missing = [notReadyTaint, unreachableTaint].filter(
    (taint) => !tolerations.some(({ key = taint, effect = "NoExecute" }) => key === taint && effect === "NoExecute"),
  );
  if (missing.length === 0) return tolerations;
  const added = missing.map(
    (key): Toleration => ({ key, operator: "Exists", effect: "NoExecute", tolerationSeconds: defaultSeconds }),
  );
  return [...tolerations, ...added];
}
