/** Operations on a whole repository: opening, listing, removing and checking. */
import { readdir } from "node:fs/promises";
import { z } from "zod";
import { resticSnapshotSchema, type SnapshotList, shortId } from "../../contract/backup-catalogue.ts";
import { BackupError } from "../../contract/backup-jobs.ts";
import type { Restic } from "./restic.ts";
import { deletionRefusedError } from "./restic-failure.ts";
import { removeStaleLocks } from "./stale-locks.ts";

const openMsMax = 120_000;
/** The exit status of an incomplete `forget`, from restic 0.19 on. */
const partlyRemovedStatus = 3;
/** restic 0.14 has no exit status for a missing repository, and prints the same hint for any failure to open one. */
const missingPattern = /does not exist|no such file/i;

/** Lists snapshots without a lock, so even in a full, locked or read-only repository. Throws `BackupError`. */
export async function listSnapshots(restic: Restic, timeoutMs = openMsMax): Promise<SnapshotList> {
  const listing = restic.run(["snapshots", "--json", "--no-lock"], { timeoutMs });
  const { output, stderr } = await listing.catch((thrown: unknown) => {
    if (!hasErrorReason(thrown, "RepositoryFailed") || !missingPattern.test(thrown.message)) throw thrown;
    const message = `there is no repository at ${restic.repository.place}: check the address, and that its disk is mounted`;
    throw new BackupError("RepositoryMissing", message);
  });
  const snapshots = z.array(resticSnapshotSchema).nullable().parse(JSON.parse(output.toString())) ?? [];
  if (stderr.trim() === "") return { snapshots, unreadable: [] };
  // Compares with the stored files, because restic only warns if it cannot load or even list snapshots.
  const loaded = new Set(snapshots.map(({ id }) => id));
  const stored = await restic.list("snapshots", timeoutMs);
  return { snapshots, unreadable: stored.filter((id) => !loaded.has(id)).map(shortId) };
}

/** Creates the repository if there is none and that is allowed. Removes the locks of programs that have ended. */
export async function openRepository(restic: Restic, mayCreate: boolean): Promise<SnapshotList> {
  try {
    const list = await listSnapshots(restic);
    await removeStaleLocks(restic, openMsMax);
    return list;
  } catch (thrown) {
    if (!hasErrorReason(thrown, "RepositoryMissing")) throw thrown;
    if (!mayCreate)
      throw new BackupError(
        thrown.reason,
        `${thrown.message}; to create a new repository, delete the schedule and create it again`,
      );
  }
  await requireNoOtherFiles(restic);
  await restic.run(["init"], { timeoutMs: openMsMax });
  return { snapshots: [], unreadable: [] };
}

/** Names that an interrupted `restic init` or a new file system may have left. */
const harmlessNames = ["data", "index", "keys", "locks", "snapshots", "lost+found"];

async function requireNoOtherFiles({ repository: { address, place } }: Restic): Promise<void> {
  const names = address.startsWith("/") ? await readdir(address).catch(() => []) : [];
  if (names.every((name) => harmlessNames.includes(name))) return;
  throw new BackupError(
    "RepositoryMissing",
    `${place} has other files, and no repository: choose an empty directory for the repository`,
  );
}

/** Removes snapshots and checks the result: some restic versions exit with 0 although they removed nothing. */
export async function forgetSnapshots(restic: Restic, snapshots: readonly string[]): Promise<void> {
  const forgotten = await restic.run(["forget", "--quiet", ...snapshots], { tolerates: partlyRemovedStatus });
  const left = (await restic.list("snapshots", openMsMax)).filter((id) => snapshots.includes(shortId(id)));
  if (left.length > 0) throw deletionRefusedError(forgotten.stderr, restic.repository);
  const { stderr } = await restic.run(["prune", "--quiet"]).catch((thrown: unknown) => {
    if (!hasErrorReason(thrown, "DiskFull")) throw thrown;
    // Without repacking, prune only deletes files, so it works on a full disk.
    return restic.run(["prune", "--quiet", "--max-repack-size=0"]);
  });
  if (/unable to remove/i.test(stderr)) throw deletionRefusedError(stderr, restic.repository);
}

/** Reads all of the repository's structure, and all of its data or a random twentieth. */
export async function checkRepository(restic: Restic, readsAll: boolean): Promise<void> {
  await restic.run(["check", "--quiet", readsAll ? "--read-data" : "--read-data-subset=5%"]);
}

function hasErrorReason(thrown: unknown, reason: string): thrown is BackupError {
  return thrown instanceof BackupError && thrown.reason === reason;
}
