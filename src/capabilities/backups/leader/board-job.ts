/** Sends one backup job from a voter to a board, and reads the result (`contract/backup-jobs.ts`). */

import { type BoardStream, BoardStreamError, type BoardStreams } from "#protocol/board-stream.ts";
import {
  BackupError,
  type BackupJob,
  encodeJobLine,
  type JobResult,
  jobOutcomeSchema,
  jobResultSchemas,
  type Meet,
  readJobLine,
} from "../contract/backup-jobs.ts";

export interface FinishedJob<Job extends BackupJob> extends Disposable {
  readonly result: JobResult<Job["type"]>;
  /** The fleet's state, if the job reads it. */
  readonly output: readonly Uint8Array[];
  readonly ended: Promise<unknown>;
}

/** The bytes that a job reads, or the answer to each meeting of a joint job. */
export type JobInput = Iterable<Uint8Array> | AsyncIterable<Uint8Array> | Meet;

/** Runs a job on a board. Disposing of the result ends the stream. Throws `BackupError` or the abort reason. */
export async function runJob<Job extends BackupJob>(
  boards: BoardStreams,
  node: string,
  job: Job,
  signal: AbortSignal,
  input: JobInput = [],
): Promise<FinishedJob<Job>> {
  let stream: BoardStream | undefined;
  try {
    stream = await boards.open(node, { type: "backup" }, signal);
    // Ignores write errors: a board that refuses the job stops reading, and sends the cause in its answer.
    sendJob(stream, job, input).catch(() => {});
    const [output, outcome] = await Promise.all([readJobOutput(stream, input), readJobOutcome(stream)]);
    if (outcome.type === "failed") throw new BackupError(outcome.reason, outcome.message);
    const result = jobResultSchemas[job.type].parse(outcome.result) as JobResult<Job["type"]>;
    return { result, output, ended: stream.ended, [Symbol.dispose]: () => stream?.close() };
  } catch (thrown) {
    stream?.close();
    signal.throwIfAborted();
    if (!(thrown instanceof BoardStreamError)) throw thrown;
    if (thrown.reason !== "Unavailable") throw new BackupError("BoardFailed", thrown.message);
    throw boardOfflineError(node);
  }
}

export function boardOfflineError(node: string): BackupError {
  return new BackupError(
    "BoardAway",
    `board ${node} is not connected, or was cut off meanwhile: check its power and network`,
  );
}

async function sendJob(stream: BoardStream, job: BackupJob, input: JobInput): Promise<void> {
  await stream.write(0, encodeJobLine(job));
  stream.finish(0);
  if (typeof input === "function") return;
  for await (const part of input) await stream.write(2, part);
  stream.finish(2);
}

async function readJobOutput(stream: BoardStream, input: JobInput): Promise<Uint8Array[]> {
  const parts: Uint8Array[] = [];
  for await (const part of stream.read(2)) {
    if (typeof input !== "function") parts.push(part);
    // A board that has stopped waiting may have ended the stream. Its outcome says so.
    else await input().then(() => stream.write(2, part).catch(() => {}));
  }
  return parts;
}

async function readJobOutcome(stream: BoardStream) {
  const line = await readJobLine(stream.read(1));
  if (line !== undefined) return jobOutcomeSchema.parse(line);
  const end = await stream.ended;
  throw end.type === "failed" ? new BoardStreamError(end.reason, end.message) : new BoardStreamError("Unavailable", "");
}
