/** The annotations by which commands, the leader and boards create, move and report volumes. */

/** On PersistentVolumes that Bramble created as clones: the original volume, which is on the same board. */
export const cloneOfAnnotation = "bramble.io/copy-of";

/** On PersistentVolumes, during a move: the board that gets a copy, and then the volume. */
export const moveToAnnotation = "bramble.io/move-to";

/** Beside `bramble.io/move-to`: the claims that move with this one or not at all, `db,files`. */
export const moveWithAnnotation = "bramble.io/move-with";

/** On PersistentVolumes, by `bramble volume promote`: the board whose copy becomes the volume. */
export const promoteToAnnotation = "bramble.io/promote-to";

/** On PersistentVolumes, by `bramble volume promote --force`: the board whose copy may be promoted although it is damaged. */
export const promoteDamagedAnnotation = "bramble.io/promote-damaged";

/** On PersistentVolumes, by `bramble volume verify`: with each new value, the keepers compare their copies with the volume. */
export const verifyAnnotation = "bramble.io/verify";

/** On claims, by `bramble volume start-empty`: the time of the empty start. Backups of the former data are kept. */
export const startedEmptyAnnotation = "bramble.io/started-empty";

/** On the claim of data that was put aside: the claim whose data it was. */
export const asideOfAnnotation = "bramble.io/aside-of";

/** On claims: the backup that is to be restored, as JSON. */
export const restoreFromAnnotation = "bramble.io/restore-from";
/** On claims: why the last attempt to restore it has failed. */
export const restoreFailureAnnotation = "bramble.io/restore-failure";
/** On claims: the result of the last restore. */
export const restoredAnnotation = "bramble.io/restored";

/** On Nodes, by the board: its copies of volumes (`copy-report.ts`). */
export const copyReportsAnnotation = "bramble.io/volume-copies";

/** On Nodes, by the board: its trash, and its stray and missing directories (`volume-report.ts`). */
export const volumeReportAnnotation = "bramble.io/volumes";

/** On PersistentVolumes: the provisioner that created them. */
export const provisionedByAnnotation = "pv.kubernetes.io/provisioned-by";

/** On pods: a command that runs before each copy or backup of their claims. */
export const beforeCopyAnnotation = "bramble.io/before-copy";
/** On pods: a command that runs after each copy or backup of their claims. */
export const afterCopyAnnotation = "bramble.io/after-copy";

/** On PersistentVolumes that Bramble created, as `"true"`: the directory has existed, so it never begins empty by itself. */
export const createdAnnotation = "bramble.io/created";

/**
 * On PersistentVolumes, by commands: the ID of the directory in the board's trash, or of the stray one, that becomes the volume.
 * A deleted volume's name stands for its directory, which has no ID until its board has put it into the trash.
 * An ID that begins with `emptyStartPrefix` allows one empty start instead. On Nodes, as `<ID>=<bridge's id>`: the backlog
 * in the trash that an MqttBridge gets.
 */
export const beginWithAnnotation = "bramble.io/begin-with";
export const emptyStartPrefix = "empty-";

/** On Nodes, by commands: IDs with commas between them. Stray directories go to the trash; those in the trash are removed. */
export const discardAnnotation = "bramble.io/discard";

/** On Nodes, by users: comma-separated volumes directories on other disks. A reflashed board has no record of them. */
export const volumeDisksAnnotation = "bramble.io/volume-disks";

/** The condition of a claim whose board no longer has the volume's directory, or has one that is behind. */
export const dataMissingCondition = "bramble.io/DataMissing";

/** The condition of a claim after a restore of the fleet, until the claim has its newest data. */
export const dataSearchCondition = "bramble.io/FindingData";

/** The condition of a claim while its volume moves. Its reason is the move's phase. */
export const movingCondition = "bramble.io/Moving";

/** The condition of each claim of an operation that has failed after its first change, and keeps its holds. */
export const haltedCondition = "bramble.io/OperationHalted";

/** The condition of a Node from a drain until the uncordon. It is true only if no data is left on the board. */
export const drainedCondition = "bramble.io/Drained";

/** The condition of a claim that has directories on several boards. */
export const splitCondition = "bramble.io/Split";

/** The kind of the object in each slice that asks the board for its directories. Its name is the order's ID. */
export const searchOrderKind = "DataSearch";
