/** The annotation and label that mark a workload as stopped but not deleted. They work on Kubernetes, too. */

/** On a Deployment or StatefulSet that was scaled to 0: the number of replicas to start it with. */
export const stoppedReplicasAnnotation = "bramble.io/replicas-before-stop";

/** In the node selector of a stopped DaemonSet. No board has this label. */
export const stoppedLabel = "bramble.io/stopped";
