/** The annotation that links a revision or a pod to a change of ConfigMaps and Secrets. */

/** Set by the fleet on a revision: the keys that differ from the revision before. On a pod: the keys that had just changed. */
export const changedValuesAnnotation = "bramble.io/changed-values";
