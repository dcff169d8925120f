/** The labels, annotations and other names for volumes on boards' disks. */

/** On PersistentVolumes that Bramble created: the board that has the data. */
export const boardLabel = "bramble.io/board";

/** The provisioner of StorageClasses whose volumes are directories on the boards' disks. */
export const localProvisioner = "bramble.io/local";

/** On claims: the board that gets the volume, as Kubernetes' scheduler writes it. */
export const selectedNodeAnnotation = "volume.kubernetes.io/selected-node";

/** On claims: why no pod may use the volume at the moment, as a text for people. */
export const holdAnnotation = "bramble.io/copying";

/**
 * On PersistentVolumes that are reclaimed after their claim, and on `hostPath` ones without `nodeAffinity`: the boards
 * that may have data of it, `b1,b2`.
 */
export const usedOnAnnotation = "bramble.io/used-on";

/** The finalizer of a volume that Bramble created. It stays until the board has released the directory. */
export const localVolumeFinalizer = "bramble.io/local-volume";
