/** Gives a new board the saved folders of the lost board that it replaces, before any pod runs there. */
import { chown, lstat, mkdir, readdir, statfs } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { byteText } from "#lib/byte-text.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { isWithin } from "#lib/is-within.ts";
import type { FolderOutcome } from "../cli/backup-actions.ts";
import { toBoardRepository } from "../contract/backup-jobs.ts";
import type { SavedFolder } from "../leader/heir-board.ts";
import { timestampNumber } from "../leader/restore-claim.ts";
import { deriveBoardPasswords } from "./restic/board-passwords.ts";
import {
  type FoundPath,
  inspectPath,
  removeStagingDirectory,
  replacePath,
  stagingDirectory,
} from "./restic/board-paths.ts";
import { fetchVolume } from "./restic/fetch-volume.ts";
import { isOnSystemDisk } from "./restic/repository-disk.ts";
import { Restic } from "./restic/restic.ts";

export interface FolderRestore {
  readonly dataDir: string;
  /** A person has agreed that the data of the board's present fleet goes aside. */
  readonly mayReplace: boolean;
  readonly progress: (line: string) => void;
  readonly signal: AbortSignal;
}

/** Where disks are mounted by custom. */
const mountRoots = ["/mnt", "/media"];

/** A folder that fails does not stop the others. Rejects only if it is aborted. */
export async function restoreFolders(
  restic: Restic,
  folders: readonly SavedFolder[],
  restore: FolderRestore,
): Promise<FolderOutcome[]> {
  const outcomes: FolderOutcome[] = [];
  for (const folder of folders) {
    const { board, path, backup } = folder;
    const outcome = await restoreFolder(restic, folder, restore).catch((thrown: unknown) => {
      restore.signal.throwIfAborted();
      return { obstacle: messageOf(thrown) };
    });
    outcomes.push({ board, path, backup, ...outcome });
  }
  return outcomes;
}

async function restoreFolder(restic: Restic, folder: SavedFolder, restore: FolderRestore) {
  const { path, saved } = folder;
  if (isWithin(restic.repository.address, path)) throw new UsageError("the repository is inside it");
  const found = await inspectPath(folder);
  const hasData = await hasContent(found);
  if (hasData && (await mustStay(found, folder, restore)))
    throw new UsageError("it is on this board already, and may be newer than the backup, so it stays in use");
  const place = stagingDirectory(found);
  await makeParents(dirname(place), restore.dataDir);
  await removeStagingDirectory(found);
  const { bavail, bsize } = await statfs(dirname(place));
  if (bavail * bsize < saved.bytes) throw new UsageError(`its disk lacks the space for ${byteText(saved.bytes)}`);
  restore.progress(`restoring the folder ${path}`);
  await mkdir(place, 0o700);
  try {
    await using own = saved.board === undefined ? undefined : await openOfBoard(restic, saved.board, restore.signal);
    const fetched = await fetchVolume(own ?? restic, saved.snapshot, place, { mayBeFile: true });
    return { aside: await replacePath(found, fetched, timestampNumber(Date.now())) };
  } finally {
    await removeStagingDirectory(found);
  }
}

async function openOfBoard(main: Restic, board: string, signal: AbortSignal): Promise<Restic> {
  const [password = ""] = await deriveBoardPasswords(main, [board]);
  return Restic.open(toBoardRepository(main.repository, board, password), "command", signal);
}

async function hasContent(found: FoundPath): Promise<boolean> {
  if (found.type === "missing" || found.type === "file") return found.type === "file";
  const ignored = ["lost+found", basename(stagingDirectory(found))];
  return (await readdir(found.real)).some((name) => !ignored.includes(name));
}

/** Whether the folder may have outlived the card, as on an SSD. */
async function mustStay(found: FoundPath, { saved, timeMs }: SavedFolder, restore: FolderRestore): Promise<boolean> {
  if (!restore.mayReplace || (found.origin !== undefined && found.origin === saved.origin)) return true;
  // An attempt that was killed may have moved only some entries of a mount point.
  if (await pathExists(stagingDirectory(found))) return false;
  const isNewerThanBackup = (await lstat(found.real)).birthtimeMs > timeMs;
  return !isNewerThanBackup && !(await isOnSystemDisk(found.real, restore.dataDir));
}

/** New directories get the owner of their parent, so that a user can go on working in a project under their home. */
async function makeParents(path: string, dataDir: string): Promise<void> {
  let existing = path;
  const missing: string[] = [];
  for (; !(await pathExists(existing)); existing = dirname(existing)) missing.unshift(existing);
  if (mountRoots.some((root) => isWithin(path, root)) && (await isOnSystemDisk(existing, dataDir)))
    throw new UsageError("it may belong on a disk that is not mounted: mount that first");
  const { uid, gid } = await lstat(existing);
  for (const each of missing) {
    await mkdir(each, 0o755);
    await chown(each, uid, gid);
  }
}
