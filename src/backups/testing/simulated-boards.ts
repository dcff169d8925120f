/** Boards that carry out the jobs of backups on one repository in memory. */
import { type ResticSnapshot, shortId } from "../../protocol/backup-catalogue.ts";
import {
  BackupError,
  type BackupJob,
  backupJobSchema,
  type JobOutcome,
  jobLine,
  type SnapshotLabels,
} from "../../protocol/backup-jobs.ts";
import { type BoardStream, BoardStreamError, type BoardStreams } from "../../protocol/board-stream.ts";

export class SimulatedBoards implements BoardStreams {
  snapshots: ResticSnapshot[] = [];
  /** The IDs of snapshots that cannot be loaded. */
  unreadable: string[] = [];
  /** The number of files in each volume, by its name. */
  readonly files = new Map<string, number>();
  readonly away = new Set<string>();
  /** The reasons for which jobs fail. */
  readonly failures = new Map<BackupJob["type"], string>();
  readonly jobs: { readonly node: string; readonly job: BackupJob }[] = [];
  readonly #filesOfSnapshots = new Map<string, number>();

  async open(node: string): Promise<BoardStream> {
    if (this.away.has(node)) throw new BoardStreamError("Unavailable", "away");
    const [outcome, closed] = [Promise.withResolvers<JobOutcome>(), Promise.withResolvers<{ type: "closed" }>()];
    return {
      write: async (channel, bytes) => {
        if (channel === 0)
          outcome.resolve(this.#outcomeOf(node, backupJobSchema.parse(JSON.parse(new TextDecoder().decode(bytes)))));
      },
      async *read(channel) {
        if (channel === 1) yield jobLine(await outcome.promise);
      },
      ...{ finish() {}, resize() {}, ended: closed.promise, close: () => closed.resolve({ type: "closed" }) },
    };
  }

  #outcomeOf(node: string, job: BackupJob): JobOutcome {
    this.jobs.push({ node, job });
    const reason = this.failures.get(job.type);
    const result = reason === undefined ? this.#carryOut(job) : new BackupError(reason, `it is ${reason}`);
    return result instanceof BackupError
      ? { type: "failed", reason: result.reason, message: result.message }
      : { type: "done", result };
  }

  #carryOut(job: BackupJob): object {
    switch (job.type) {
      case "open":
      case "list":
        return {
          snapshots: this.snapshots.filter(({ id }) => !this.unreadable.includes(shortId(id))),
          unreadable: this.unreadable,
        };
      case "serve":
        return { address: "rest:http://10.42.0.1:1/" };
      case "saveClaim": {
        const files = this.files.get(job.volume) ?? 0;
        // The first pass leaves a snapshot in any case.
        this.#add(job.labels, files);
        if (files === 0 && !job.mayBeEmpty) return new BackupError("VolumeEmpty", "its volume has no files");
        return { snapshot: this.#add(job.labels, files), files, bytes: files * 1_000, pausedMs: 1 };
      }
      case "saveState":
        return { snapshot: this.#add(job.labels, 0) };
      case "restoreClaim":
        this.files.set(job.volume, this.#filesOfSnapshots.get(job.snapshot) ?? -1);
        return { hadData: true };
      case "forget":
        this.snapshots = this.snapshots.filter(({ id }) => !job.snapshots.includes(shortId(id)));
        return {};
      default:
        return {};
    }
  }

  #add({ timeMs, tags }: SnapshotLabels, files: number): string {
    const id = (this.#filesOfSnapshots.size + 1).toString(16).padStart(8, "0");
    this.#filesOfSnapshots.set(id, files);
    this.snapshots.push({ id: id.padEnd(64, "0"), time: new Date(timeMs).toISOString(), tags });
    return id;
  }
}
