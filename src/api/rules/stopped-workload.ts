/** How a workload is stopped without being deleted, in terms that Kubernetes understands too. */

/** On a Deployment or StatefulSet that was scaled to 0: the number of replicas to start it with. */
export const stoppedReplicasAnnotation = "bramble.io/replicas-before-stop";

/** In the node selector of a stopped DaemonSet. No board has this label. */
export const stoppedLabel = "bramble.io/stopped";
