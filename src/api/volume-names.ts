/** Names that concern volumes on boards' disks, for all rooms that read or write them. */

/** On PersistentVolumes that Bramble created: the board that has the data. */
export const boardLabel = "bramble.io/board";

/** The provisioner of StorageClasses whose volumes are directories on the boards' disks. */
export const localProvisioner = "bramble.io/local";

/** On PersistentVolumes: the provisioner that created them. */
export const provisionedByAnnotation = "pv.kubernetes.io/provisioned-by";

/** On claims: why no pod may use the volume at the moment, such as `moving to b2`. */
export const copyingAnnotation = "bramble.io/copying";

/** On PersistentVolumes that are reclaimed after their claim: the boards that may have data of it, `b1,b2`. */
export const usedOnAnnotation = "bramble.io/used-on";

/** On pods: commands that run before and after each copy or backup of their claims (`rules/volumes/copy-hooks.ts`). */
export const beforeCopyAnnotation = "bramble.io/before-copy";
export const afterCopyAnnotation = "bramble.io/after-copy";

/** On PersistentVolumes that Bramble created, as `"true"`: the directory has existed, so it never begins empty by itself. */
export const createdAnnotation = "bramble.io/created";

/**
 * On PersistentVolumes, by commands: the ID of the directory in the board's trash, or of the stray one, that becomes the volume.
 * An ID that begins with `emptyStartPrefix` allows one empty start instead.
 */
export const beginWithAnnotation = "bramble.io/begin-with";
export const emptyStartPrefix = "empty-";

/** On Nodes, by commands: IDs with commas between them. Stray directories go to the trash; those in the trash are removed. */
export const discardAnnotation = "bramble.io/discard";

/** On Nodes, by users: directories of volumes on other disks, with commas between them. A new card does not know them. */
export const volumeDisksAnnotation = "bramble.io/volume-disks";

/** The condition of a claim whose board no longer has the volume's directory. */
export const dataMissingCondition = "bramble.io/DataMissing";

/** The finalizer of a volume that Bramble created. It stays until the board has given the directory up. */
export const localVolumeFinalizer = "bramble.io/local-volume";
