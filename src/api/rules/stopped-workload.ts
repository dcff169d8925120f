/** The annotation and label that mark a workload as stopped but not deleted. They work on Kubernetes, too. */

/** On a Deployment or StatefulSet that was scaled to 0: the number of replicas to start it with. */
export const stoppedReplicasAnnotation = "bramble.io/replicas-before-stop";

/** In the node selector of a stopped DaemonSet. No board has this label. */
export const stoppedLabel = "bramble.io/stopped";

interface Workload {
  readonly kind: string;
  readonly metadata: { readonly annotations?: Readonly<Record<string, string>> | undefined };
  readonly spec?: unknown;
}

/** Builds the merge patch that stops a running workload, or starts a stopped one. */
export function buildStopPatch({ kind, metadata, spec }: Workload, isStopped: boolean): object {
  if (kind === "Job") return { spec: { suspend: isStopped } };
  if (kind === "DaemonSet")
    return { spec: { template: { spec: { nodeSelector: { [stoppedLabel]: isStopped ? "true" : null } } } } };
  const replicas = spec instanceof Object && "replicas" in spec ? spec.replicas : 1;
  const before = Number(metadata.annotations?.[stoppedReplicasAnnotation]);
  return {
    metadata: { annotations: { [stoppedReplicasAnnotation]: isStopped ? String(replicas) : null } },
    spec: { replicas: isStopped ? 0 : Number.isInteger(before) && before > 0 ? before : 1 },
  };
}
