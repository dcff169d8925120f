/** Restores paths of a board from a backup, and then restarts their pods. */

import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { findPodsMountingPath } from "#capabilities/volumes/contract/host-paths.ts";
import type { ApiClient } from "#client/api-client.ts";
import { objectKey } from "#client/object-cache.ts";
import { isNotFound } from "#client/refusal.ts";
import { isWithin } from "#lib/is-within.ts";
import { describeUnreadableSnapshots, findSavedClaim, parseBackups } from "../contract/backup-catalogue.ts";
import { BackupError } from "../contract/backup-jobs.ts";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { findListedRoot, pathKey } from "../contract/path-key.ts";
import type { PathRestoreRequest } from "../contract/path-restore.ts";
import type { JobPorts } from "./ports.ts";
import { RepositorySession } from "./repository-session.ts";
import { type RestoreOutcome, timestampNumber } from "./restore-claim.ts";

export interface PathRestore extends PathRestoreRequest {
  readonly schedule: BackupSchedule;
  readonly nowMs: number;
}

const listMsMax = 600_000;

/** Restores the paths and restarts their pods. A failure is returned in the result; an abort rejects. */
export async function restorePaths(
  client: ApiClient,
  ports: JobPorts,
  order: PathRestore,
  signal: AbortSignal,
): Promise<RestoreOutcome> {
  try {
    const message = await runPathRestore(client, ports, order, signal);
    await restartPods(client, order, signal);
    return { message };
  } catch (thrown) {
    if (thrown instanceof BackupError) return { message: thrown.message, failure: thrown.reason };
    throw thrown;
  }
}

async function runPathRestore(
  client: ApiClient,
  ports: JobPorts,
  order: PathRestore,
  signal: AbortSignal,
): Promise<string> {
  const { schedule, board, to } = order;
  const { spec } = schedule;
  using session = await RepositorySession.open(client, ports, schedule, signal);
  const list = await session.list(listMsMax);
  const backup = parseBackups(list.snapshots).find(({ id }) => id === order.backup);
  const backupMissingError = (key: string) =>
    new BackupError(
      "BackupMissing",
      describeUnreadableSnapshots(list) ??
        `the backup ${order.backup} does not have ${key}: see \`bramble backup list\``,
    );
  const findPodsMounting = await loadPodFinder(client, to, signal);
  const paths = order.paths.map((path) => {
    const saved = backup && findSavedClaim(backup, pathKey({ board, path }));
    if (saved === undefined) throw backupMissingError(pathKey({ board, path }));
    if (to === spec.board && isWithin(spec.repository, path))
      throw new BackupError("HasRepository", `the repository is inside ${path}: move it first`);
    // A pod that mounts a parent could swap in a symbolic link during the restore, and so redirect the data.
    const [above] = findPodsMounting((mounted) => mounted !== path && isWithin(path, mounted));
    if (above !== undefined)
      throw new BackupError(
        "PathInUse",
        `the pod ${objectKey(above)} mounts a directory above ${path}: stop its workload (a Compose service with \`bramble compose down\`), or restore that directory`,
      );
    const isUsed = findPodsMounting((mounted) => isWithin(mounted, path)).length > 0;
    const root =
      findListedRoot(spec.hostPaths, { board: to, path }) ?? findListedRoot(spec.hostPaths, { board, path }) ?? "/";
    return { path, root, snapshot: saved.snapshot, bytes: saved.bytes, isUsed };
  });
  // In one backup, all paths of a board are in the same repository.
  const savedIn = backup && findSavedClaim(backup, pathKey({ board, path: order.paths[0] ?? "" }))?.board;
  using own = savedIn === undefined ? undefined : await session.ofBoard(savedIn);
  const { asides } = await (own ?? session).runJob(to, {
    type: "restorePaths",
    paths,
    createsParents: order.createsParents,
    aside: timestampNumber(order.nowMs),
  });
  const text = `${order.paths.join(", ")} on ${to} has the data of ${formatTime(backup?.timeMs ?? 0)}, from the backup ${order.backup}`;
  return asides.length === 0 ? text : `${text}; the former data is in ${asides.join(", ")}`;
}

/** Deletes the pods that use the paths, because their containers still mount the old, renamed directories. */
async function restartPods(client: ApiClient, { to, paths }: PathRestore, signal: AbortSignal): Promise<void> {
  const findPodsMounting = await loadPodFinder(client, to, signal);
  for (const { metadata } of findPodsMounting((mounted) => paths.some((path) => isWithin(mounted, path)))) {
    await client.delete(podResource, metadata, {}, signal).catch((thrown: unknown) => {
      if (!isNotFound(thrown)) throw thrown;
    });
  }
}

async function loadPodFinder(client: ApiClient, board: string, signal: AbortSignal) {
  const { items: pods } = await client.list(podResource, { fieldSelector: `spec.nodeName=${board}` }, signal);
  const { items: volumes } = await client.list(persistentVolumeResource, {}, signal);
  return (matches: (mounted: string) => boolean) => findPodsMountingPath(board, matches, pods, volumes);
}
