/**
 * Saves a directory that is being written to. The first pass runs beside the writers. If anything has changed meanwhile, a
 * second pass reads the changed files while the writers are held still. The result is what a power cut would have left.
 */
import { constants } from "node:fs";
import { open, utimes, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { HoldStill } from "../../copies/ports.ts";
import { hasErrorCode, messageOf } from "../../lib/errors.ts";
import { untilAborted } from "../../lib/until-aborted.ts";
import { BackupError, type JobOf, type JobResult } from "../../protocol/backup-jobs.ts";
import { runCommand, runLongCommand } from "../host/run-command.ts";
import type { Restic, ResticRun } from "./restic.ts";
import { incompleteStatus } from "./restic-failure.ts";
import { parentOptions, type TakenSnapshot, takeSnapshot } from "./take-snapshot.ts";

/** Some file systems round times to seconds, and a write gets its time before it is carried out. */
const marginMs = 2_000;
const gateCheckMs = 20;

type Request = Pick<JobOf<"saveClaim">, "labels" | "parent" | "mayBeEmpty" | "pauseMsMax"> & {
  readonly holdStill: HoldStill;
};
type Pass = (options: readonly string[], run: ResticRun) => Promise<TakenSnapshot>;

/** Throws `BackupError`. */
export async function saveVolume(restic: Restic, directory: string, request: Request): Promise<JobResult<"saveClaim">> {
  const place = { cwd: dirname(directory), behind: confinedTo(directory) };
  const pass: Pass = async (options, run) => {
    const args = ["--one-file-system", ...options, "--", basename(directory)];
    const taken = await takeSnapshot(restic, request.labels, args, { ...place, ...run });
    if (taken.files > 0 || request.mayBeEmpty) return taken;
    throw new BackupError("VolumeEmpty", "its volume has no files, but its last backup has");
  };
  const changes = await watchChanges(directory, restic.scratch);
  // Files that vanish while they are read are no failure of this pass.
  const first = await pass(parentOptions(request.parent), { tolerates: incompleteStatus });
  if (request.pauseMsMax === 0)
    return { ...(first.isComplete ? first : await pass(parentOptions(first.snapshot), {})), pausedMs: 0 };
  if (first.isComplete && !(await changes.exist())) return { ...first, pausedMs: 0 };

  const gate = join(restic.scratch, "gate");
  await runCommand(["mkfifo", gate]);
  const ending = new AbortController();
  // restic waits for the end of its list of exclusions. By then it has derived its key and locked the repository, which
  // takes seconds on a board and need not be part of the pause.
  const second = pass([...parentOptions(first.snapshot), `--exclude-file=${gate}`], { signal: ending.signal });
  try {
    await using opened = await openGate(gate, second);
    return await heldPass(request, async () => {
      await changes.mark();
      await opened.close();
      return second;
    });
  } finally {
    ending.abort(new Error("the pass is over"));
    await second.catch(() => {});
  }
}

async function heldPass({ holdStill, pauseMsMax }: Request, pass: () => Promise<TakenSnapshot>) {
  try {
    return await holdStill(async () => {
      const [startMs, late] = [performance.now(), AbortSignal.timeout(pauseMsMax)];
      const taken = await untilAborted(pass(), late).catch((thrown: unknown) => {
        throw late.aborted ? pauseTooLong(pauseMsMax) : thrown;
      });
      return { ...taken, pausedMs: Math.round(performance.now() - startMs) };
    });
  } catch (thrown) {
    if (thrown instanceof BackupError) throw thrown;
    throw new BackupError("HoldFailed", `its pods could not be held still (${messageOf(thrown)}): see their events`);
  }
}

function pauseTooLong(pauseMsMax: number): BackupError {
  return new BackupError(
    "PauseTooLong",
    `the files that changed during the backup could not be saved in a pause of ${pauseMsMax / 1_000} s: raise spec.maxPauseSeconds, or choose a quieter time or a nearer repository`,
  );
}

/** Resolves when restic reads the pipe; rejects if it fails before. */
async function openGate(gate: string, restic: Promise<unknown>) {
  for (;;) {
    await Promise.race([restic, pause(gateCheckMs)]);
    try {
      return await open(gate, constants.O_WRONLY | constants.O_NONBLOCK);
    } catch (thrown) {
      if (!hasErrorCode(thrown, "ENXIO")) throw thrown;
    }
  }
}

/**
 * A write through a memory map changes a file's times only if the page was clean. So all pages are written out first, and a
 * file whose time has changed since then may change again unseen: `mark` makes restic read it in any case.
 */
async function watchChanges(directory: string, scratch: string) {
  const [reference, since] = [join(scratch, "since"), new Date(Date.now() - marginMs)];
  await writeFile(reference, "");
  await utimes(reference, since, since);
  await runLongCommand(["sync", "--file-system", directory]);
  const find = (...action: string[]) =>
    runLongCommand(["env", "PATH=/usr/bin:/bin", "find", directory, "-xdev", "-cnewer", reference, ...action]);
  return {
    // It fails over a file that has just been removed.
    exist: () =>
      find("-print", "-quit").then(
        (found) => found !== "",
        () => true,
      ),
    mark: () => find("-type", "f", "-execdir", "touch", "-a", "--no-create", "--no-dereference", "{}", "+"),
  };
}

/** A mount on which no link is followed, even if a pod replaces a directory by one while restic is in it. */
function confinedTo(directory: string): string[] {
  return ["unshare", "--mount", "sh", "-c", 'mount --bind -o ro,nosymfollow "$0" "$0" && exec "$@"', directory];
}
