/** Labels and annotations by which ReplicaSets and pods are known as a Deployment's; `kubectl rollout` reads them. */

/** On a ReplicaSet, in its selector and on its pods: which template they were made from. */
export const templateHashLabel = "pod-template-hash";

/** Counts the templates that were rolled out; on the Deployment, the current one. */
export const revisionKey = "deployment.kubernetes.io/revision";

/** The description of a change, shown by `kubectl rollout history`. */
export const changeCauseKey = "kubernetes.io/change-cause";

/** On the ControllerRevision or ReplicaSet of a version that was undone: where and why it failed, then its log. */
export const failureAnnotation = "bramble.io/failure";
