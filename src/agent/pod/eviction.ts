/** The permanent termination of a pod that exceeds its limits, or uses a resource that the board is short of. */
export interface Eviction {
  /** The reason, for the pod's status and an event. Uses a kubelet's message if there is one. */
  readonly message: string;
  /** Whether the pod's containers, logs and emptyDir volumes are also removed, to free disk space. */
  readonly freesDisk: boolean;
}
