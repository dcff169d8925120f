/** Names that concern volumes on boards' disks, for all rooms that read or write them. */

/** On PersistentVolumes that Bramble created: the board that has the data. */
export const boardLabel = "bramble.io/board";

/** The provisioner of StorageClasses whose volumes are directories on the boards' disks. */
export const localProvisioner = "bramble.io/local";

/** On PersistentVolumes: the provisioner that created them. */
export const provisionedByAnnotation = "pv.kubernetes.io/provisioned-by";

/** On claims: why no pod may use the volume at the moment, such as `moving to b2`. */
export const copyingAnnotation = "bramble.io/copying";

/** On claims: the board that gets the volume, as Kubernetes' scheduler writes it. */
export const selectedNodeAnnotation = "volume.kubernetes.io/selected-node";

/** On PersistentVolumes that are reclaimed after their claim: the boards that may have data of it, `b1,b2`. */
export const usedOnAnnotation = "bramble.io/used-on";

/** On PersistentVolumes that Bramble created: the volume of the same board whose data they begin with. */
export const copyOfAnnotation = "bramble.io/copy-of";

/** On pods: commands that run before and after each copy or backup of their claims (`rules/volumes/copy-hooks.ts`). */
export const beforeCopyAnnotation = "bramble.io/before-copy";
export const afterCopyAnnotation = "bramble.io/after-copy";

/** On PersistentVolumes, by `bramble volume move`: the board that gets a copy, and then the volume. */
export const moveToAnnotation = "bramble.io/move-to";

/** Beside `moveToAnnotation`: the claims that move with this one or not at all, `db,files`. */
export const moveWithAnnotation = "bramble.io/move-with";

/** On PersistentVolumes, by `bramble volume promote`: the board whose copy becomes the volume. */
export const promoteToAnnotation = "bramble.io/promote-to";

/** On PersistentVolumes, by `bramble volume promote --force`: the board whose copy may be promoted although it is damaged. */
export const promoteDamagedAnnotation = "bramble.io/promote-damaged";

/** On PersistentVolumes, by `bramble volume verify`: with each new value, the keepers compare their copies with the volume. */
export const verifyAnnotation = "bramble.io/verify";

/** On claims, by `bramble volume start-empty`: when the claim has begun anew. Backups of its former data then stay. */
export const startedEmptyAnnotation = "bramble.io/started-empty";

/** On the claim of data that was put aside: the claim whose data it was. */
export const asideOfAnnotation = "bramble.io/aside-of";

/** The value of `copyingAnnotation` while the pods are stopped for a move. */
export function movingTo(board: string): string {
  return `moving to ${board}`;
}

/** On Nodes, by the board: its copies of volumes (`rules/volumes/copy-report.ts`). */
export const copyReportsAnnotation = "bramble.io/volume-copies";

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

/** On Nodes, by the board: its trash, and its stray and missing directories (`rules/volumes/volume-report.ts`). */
export const volumeReportAnnotation = "bramble.io/volumes";

/** The condition of a claim whose board no longer has the volume's directory. */
export const dataMissingCondition = "bramble.io/DataMissing";

/** The finalizer of a volume that Bramble created. It stays until the board has given the directory up. */
export const localVolumeFinalizer = "bramble.io/local-volume";
