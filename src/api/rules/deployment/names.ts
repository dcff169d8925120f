/** Labels and annotations that link ReplicaSets and pods to a Deployment. `kubectl rollout` reads them. */

/** The label with the pod template's hash, set on a ReplicaSet, in its selector and on its pods. */
export const templateHashLabel = "pod-template-hash";

/** The annotation with a ReplicaSet's revision number. On the Deployment, it holds the current revision. */
export const revisionKey = "deployment.kubernetes.io/revision";

/** Earlier revision numbers of a ReplicaSet that was rolled back to: `1,3`. */
export const revisionHistoryKey = "deployment.kubernetes.io/revision-history";

/** The description of a change, shown by `kubectl rollout history`. */
export const changeCauseKey = "kubernetes.io/change-cause";

/** On the ControllerRevision or ReplicaSet of a version that was undone: where and why it failed. */
export const failureAnnotation = "bramble.io/failure";

/** On the ControllerRevision or ReplicaSet of a version that was replaced during its rollout: `abandoned`, or its failure. */
export const fateAnnotation = "bramble.io/fate";

/** Set by the fleet on a workload that has other annotations or labels of Bramble: who last changed its template. Also on the ConfigMaps and Secrets in its revisions. */
export const changedByAnnotation = "bramble.io/changed-by";
