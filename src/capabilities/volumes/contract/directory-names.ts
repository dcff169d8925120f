/** The names in a directory of volumes (`docs/design/trash.md`). */

/** Prefix of a volume's directory while it is being replaced. It is the volume's data until the new one is in place. */
export const replacedPrefix = ".replaced-";

/** Prefix of a volume's content that is still arriving. */
export const incomingPrefix = ".incoming-";

/** Prefix of the directory in which a board keeps its copy of a volume. */
export const copyPrefix = ".copy-";

/** Prefix of the copy that a board makes of its own volume before an update, until that copy goes to the trash. */
export const keptPrefix = ".kept-";

/** Prefix of the directory that collects the files of a recycled volume, on their way to the trash. */
export const recycledPrefix = ".recycled-";

/** The trash, in each directory of volumes. */
export const trashName = ".trash";

/** Prefix of the volume's name in the trash, for one file or folder of it. No volume's own name begins like this. */
export const trashedFilePrefix = "_file-";

/** Matches the names of volumes that Bramble has created, including those that preserve old data. */
export const provisionedName = /^pvc-[0-9a-f-]{36}(-aside-[a-z0-9-]+)?$/;

/** In a PersistentVolume's path, this stands for the directory of volumes on the board's own disk, as a bare name does. */
export const ownDiskPath = "/var/lib/bramble/volumes";
