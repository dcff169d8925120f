/** Carries out a voter's job for a backup on this board (`contract/backup-jobs.ts`). */

import type { VolumeAccess } from "#capabilities/volumes/contract/volume-access.ts";
import { unreachable } from "#lib/assert.ts";
import { withDiskRemedy } from "#lib/disk-faults.ts";
import { gatewayOf } from "#network/render/links.ts";
import type { BoardPartContext } from "#platform/board/board-part.ts";
import { readLargeFile, withFreedBuffers } from "#platform/host/large-files.ts";
import { certificateSha256 } from "#platform/pki/fingerprint.ts";
import type { BoardStream } from "#protocol/board-stream.ts";
import {
  BackupError,
  type BackupJob,
  backupJobSchema,
  encodeJobLine,
  type JobOutcome,
  type JobResult,
  type Meet,
  readJobLine,
} from "../contract/backup-jobs.ts";
import { restorePaths, saveGroup } from "./backup-groups.ts";
import { restoreClaim, saveClaim } from "./backup-volumes.ts";
import { deriveBoardPasswords } from "./restic/board-passwords.ts";
import { fetchState, saveState } from "./restic/fleet-state.ts";
import { requireRepositoryDisk } from "./restic/repository-disk.ts";
import { checkRepository, forgetSnapshots, listSnapshots, openRepository } from "./restic/repository-work.ts";
import { Restic, removeScratchDirectories } from "./restic/restic.ts";
import { serveRepository } from "./restic/serve-repository.ts";
import { SharedCache } from "./restic/shared-cache.ts";

export interface BackupBoard {
  readonly node: string;
  readonly volumes: VolumeAccess;
  readonly dataDirectory: string;
  /** Distinguishes this board's temporary files from those of other boards on the same machine. */
  readonly id: string;
  readonly cache: SharedCache;
  /** The board's address in the mesh; undefined before it has one. */
  readonly meshAddress: () => string | undefined;
}

type JobStream = Pick<BoardStream, "read" | "write" | "finish">;
type BackupJobServer = (stream: JobStream, signal: AbortSignal) => Promise<void>;

export async function openBackupJobs(
  context: BoardPartContext<{ readonly volumes: VolumeAccess }>,
): Promise<BackupJobServer> {
  const { node, board, desired } = context;
  const view = () => desired.slice.value.view;
  const { succession, current } = board.credentials;
  const id = `${node}-${certificateSha256(succession?.foundingCaPem ?? current.caPem).slice(0, 8)}`;
  const self: BackupBoard = {
    node,
    volumes: context.services.volumes,
    dataDirectory: board.directory.path,
    id,
    cache: new SharedCache(id),
    meshAddress() {
      const podCidr = view().node(node)?.spec.podCIDR;
      return podCidr === undefined ? undefined : gatewayOf(podCidr).address;
    },
  };
  await removeScratchDirectories(self.id);
  return (stream, signal) => serveBackupJob(self, stream, signal);
}

/** Reads a job from the stream, runs it and sends its outcome. Resolves when the job is over. */
export async function serveBackupJob(board: BackupBoard, stream: JobStream, signal: AbortSignal): Promise<void> {
  const job = backupJobSchema.parse(await readJobLine(stream.read(0)));
  using served = new DisposableStack();
  const outcome = await executeJob(board, job, { stream, served, signal }).then(
    (result): JobOutcome => ({ type: "done", result }),
    (thrown: unknown): JobOutcome =>
      thrown instanceof BackupError
        ? { type: "failed", reason: thrown.reason, message: thrown.message }
        : { type: "failed", reason: "BoardFailed", message: `on board ${board.node}: ${withDiskRemedy(thrown)}` },
  );
  stream.finish(2);
  await stream.write(1, encodeJobLine(outcome));
  stream.finish(1);
  if (job.type === "serve" && !signal.aborted)
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
}

function meetThrough(stream: JobStream): Meet {
  const answers = stream.read(2)[Symbol.asyncIterator]();
  return async () => {
    await stream.write(2, Uint8Array.of(1));
    if ((await answers.next()).done === true) throw new Error("the leader has ended the job");
  };
}

async function executeJob(
  board: BackupBoard,
  job: BackupJob,
  { stream, served, signal }: { stream: JobStream; served: DisposableStack; signal: AbortSignal },
): Promise<JobResult<BackupJob["type"]>> {
  const { repository } = job;
  if (repository.address.startsWith("/")) await requireRepositoryDisk(repository, board.dataDirectory);
  if (job.type === "serve") {
    const host = board.meshAddress();
    if (host === undefined)
      throw new BackupError(
        "BoardAway",
        `board ${board.node} has no network for pods yet: see \`bramble status\` on it`,
      );
    return { address: served.use(await serveRepository(repository.address, host)).address };
  }
  // Only save jobs share a cache. The jobs that maintain the repository must see its real files.
  using cache = job.type.startsWith("save") ? await board.cache.use() : undefined;
  await using restic = await Restic.open(repository, board.id, signal, cache?.path);
  switch (job.type) {
    case "open":
      return await openRepository(restic, job.mayCreate);
    case "list":
      return await listSnapshots(restic, job.timeoutMs);
    case "saveClaim":
      return await saveClaim(restic, job, board.volumes);
    case "saveGroup":
      return await saveGroup(restic, job, board.volumes, job.isJoint === true ? meetThrough(stream) : undefined);
    case "restorePaths":
      return await restorePaths(restic, job, board.volumes, signal);
    case "restoreClaim":
      return await restoreClaim(restic, job, board, signal, job.asksFirst ? meetThrough(stream) : undefined);
    case "saveState": {
      const state = withFreedBuffers(stream.read(2));
      return { snapshot: await saveState(restic, job.labels, { state, keys: job.keys }) };
    }
    case "readState": {
      const { path, keys } = await fetchState(restic, job.snapshot);
      for await (const chunk of readLargeFile(path)) await stream.write(2, chunk);
      return { keys };
    }
    case "forget":
      await forgetSnapshots(restic, job.snapshots);
      return {};
    case "check":
      await checkRepository(restic, job.readsAll);
      return {};
    case "derivePasswords":
      return { passwords: await deriveBoardPasswords(restic, job.boards) };
    default:
      return unreachable(job);
  }
}
