/** Boards that carry out the jobs of backups on repositories in memory. */

import { type ResticSnapshot, shortId } from "#capabilities/backups/contract/backup-catalogue.ts";
import {
  BackupError,
  type BackupJob,
  backupJobSchema,
  encodeJobLine,
  type GroupMember,
  type JobOutcome,
  type SnapshotLabels,
} from "#capabilities/backups/contract/backup-jobs.ts";
import { encodeNote } from "#capabilities/volumes/contract/volume-copy.ts";
import { type BoardStream, BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";

export class SimulatedBoards implements BoardStreams {
  /** The snapshots of the main repository. */
  snapshots: ResticSnapshot[] = [];
  /** The snapshots of the boards' own repositories, by board. */
  readonly ownSnapshots = new Map<string, ResticSnapshot[]>();
  /** The boards whose repositories fail their checks. */
  readonly damaged = new Set<string>();
  /** Runs before each job. */
  beforeJob: (node: string, job: BackupJob) => Promise<void> = async () => {};
  /** The IDs of snapshots that cannot be loaded. */
  unreadable: string[] = [];
  /** The number of files in each volume, by its name, and in each path. */
  readonly files = new Map<string, number>();
  /** The origin of the directory at each path. */
  readonly origins = new Map<string, string>();
  /** The position of the data in each volume. */
  readonly positions = new Map<string, string>();
  readonly away = new Set<string>();
  /** The reasons for which jobs fail. */
  readonly failures = new Map<BackupJob["type"], string>();
  readonly jobs: { readonly node: string; readonly job: BackupJob }[] = [];
  /** The keys that were saved with each state, by its snapshot. */
  readonly keysOfStates = new Map<string, string | undefined>();
  /** Runs when a board has fetched a claim's data, and when it has put that in place. A rejection cuts its link. */
  duringRestore: (node: string, stage: "fetched" | "replaced") => Promise<void> = async () => {};
  readonly #filesOfSnapshots = new Map<string, number>();

  async open(node: string, request: Parameters<BoardStreams["open"]>[1], signal?: AbortSignal): Promise<BoardStream> {
    if (this.away.has(node)) throw new BoardStreamError("Unavailable", "away");
    if ("volume" in request) return this.#openArchive(String(request.volume), request.type === "volumeRead");
    const outcome = Promise.withResolvers<JobOutcome | undefined>();
    const closed = Promise.withResolvers<{ type: "closed" }>();
    const asked = Promise.withResolvers<boolean>();
    const allowed = Promise.withResolvers<boolean>();
    void closed.promise.then(() => allowed.resolve(false));
    signal?.addEventListener("abort", () => outcome.resolve(undefined));
    void outcome.promise.then(() => asked.resolve(false));
    const serve = async (job: BackupJob) => {
      if (job.type !== "restoreClaim" || this.failures.has(job.type)) return this.#runJob(node, job);
      await this.duringRestore(node, "fetched");
      asked.resolve(job.asksFirst === true);
      if (job.asksFirst === true && !(await allowed.promise)) return undefined;
      const result = this.#runJob(node, job);
      await this.duringRestore(node, "replaced");
      return result;
    };
    return {
      write: async (channel, bytes) => {
        if (channel === 2) allowed.resolve(true);
        if (channel !== 0) return;
        const job = backupJobSchema.parse(JSON.parse(new TextDecoder().decode(bytes)));
        await this.beforeJob(node, job);
        if (signal?.aborted !== true) outcome.resolve(serve(job).catch(() => undefined));
      },
      async *read(channel) {
        if (channel === 2 && (await asked.promise)) yield Uint8Array.of(1);
        if (channel !== 1) return;
        const result = await outcome.promise;
        if (result === undefined) throw new BoardStreamError("Unavailable", "cut off");
        yield encodeJobLine(result);
      },
      finish() {},
      resize() {},
      ended: closed.promise,
      close: () => closed.resolve({ type: "closed" }),
    };
  }

  /** A volume's archive is one byte: its number of files. */
  #openArchive(volume: string, isRead: boolean): BoardStream {
    const { files } = this;
    const sum = { bytes: 1, sha256: "" };
    let received = 0;
    return {
      async write(channel, bytes) {
        if (channel === 0) received = bytes[0] ?? 0;
        else files.set(volume, received);
      },
      async *read(channel) {
        if (isRead && channel === 1) yield Uint8Array.of(files.get(volume) ?? 0);
        else if (isRead) yield* [encodeNote({ type: "size", bytes: 1 }), encodeNote({ type: "whole", ...sum })];
        else yield encodeNote({ type: "received", ...sum });
      },
      finish() {},
      resize() {},
      ended: Promise.resolve({ type: "exited", code: 0 }),
      close() {},
    };
  }

  #runJob(node: string, job: BackupJob): JobOutcome {
    this.jobs.push({ node, job });
    const reason = this.failures.get(job.type);
    const result = reason === undefined ? this.#computeResult(node, job) : new BackupError(reason, `it is ${reason}`);
    return result instanceof BackupError
      ? { type: "failed", reason: result.reason, message: result.message }
      : { type: "done", result };
  }

  #computeResult(node: string, job: BackupJob): object {
    const [, board] = /\/board-(.+)$/.exec(job.repository.place) ?? [];
    const snapshots = board === undefined ? this.snapshots : (this.ownSnapshots.get(board) ?? []);
    if (board !== undefined) this.ownSnapshots.set(board, snapshots);
    switch (job.type) {
      case "derivePasswords":
        return { passwords: job.boards.map((each) => `password of ${each}`) };
      case "check":
        return this.damaged.has(board ?? "") ? new BackupError("CheckFailed", "it is damaged") : {};
      case "open":
      case "list":
        return {
          snapshots: snapshots.filter(({ id }) => !this.unreadable.includes(shortId(id))),
          unreadable: this.unreadable,
        };
      case "serve":
        return { address: "rest:http://10.42.0.1:1/" };
      case "saveClaim": {
        const outcome = this.#saveMember(snapshots, { ...job, type: "claim" });
        return outcome.type === "failed"
          ? new BackupError(outcome.reason, outcome.message)
          : { ...outcome, pausedMs: 1 };
      }
      case "saveGroup": {
        const members = job.members.map((member) => this.#saveMember(snapshots, member));
        const isRefused = job.needsAll && members.some(({ type }) => type === "failed");
        const leftOut = members.map((member) => (member.type === "failed" ? member : { type: "leftOut" }));
        return isRefused ? { members: leftOut, pausedMs: 0 } : { members, pausedMs: 1 };
      }
      case "restorePaths":
        for (const { path, snapshot } of job.paths) this.files.set(path, this.#filesOfSnapshots.get(snapshot) ?? -1);
        return { asides: job.paths.map(({ path }) => `${path}.aside-${job.aside}`) };
      case "saveState": {
        const snapshot = this.#addSnapshot(snapshots, job.labels, 0);
        this.keysOfStates.set(snapshot, job.keys);
        return { snapshot };
      }
      case "readState":
        return { keys: this.keysOfStates.get(job.snapshot) };
      case "restoreClaim":
        if (!snapshots.some(({ id }) => shortId(id) === job.snapshot))
          return new BackupError("RepositoryFailed", `it has no snapshot ${job.snapshot}`);
        if (job.asksFirst && this.files.has(`${job.volume}-aside-${node}-${job.aside}`)) return { hadData: true };
        this.files.set(`${job.volume}-aside-${node}-${job.aside}`, this.files.get(job.volume) ?? 0);
        this.files.set(job.volume, this.#filesOfSnapshots.get(job.snapshot) ?? -1);
        return { hadData: true };
      case "forget":
        snapshots.splice(0, snapshots.length, ...snapshots.filter(({ id }) => !job.snapshots.includes(shortId(id))));
        return {};
      default:
        return {};
    }
  }

  #saveMember(snapshots: ResticSnapshot[], member: GroupMember) {
    const name = member.type === "claim" ? member.volume : member.path;
    const files = this.files.get(name) ?? 0;
    // The first pass leaves a snapshot in any case.
    this.#addSnapshot(snapshots, member.labels, files);
    if (files === 0 && !member.mayBeEmpty)
      return { type: "failed" as const, reason: "VolumeEmpty", message: "its volume has no files" };
    const snapshot = this.#addSnapshot(snapshots, member.labels, files);
    return {
      type: "saved" as const,
      snapshot,
      files,
      bytes: files * 1_000,
      origin: this.origins.get(name),
      position: this.positions.get(name),
    };
  }

  #addSnapshot(snapshots: ResticSnapshot[], { timeMs, tags }: SnapshotLabels, files: number): string {
    const id = (this.#filesOfSnapshots.size + 1).toString(16).padStart(8, "0");
    this.#filesOfSnapshots.set(id, files);
    snapshots.push({ id: id.padEnd(64, "0"), time: new Date(timeMs).toISOString(), tags });
    return id;
  }
}
