/**
 * Saves directories that are being written to. The first passes run beside the writers. If anything has changed
 * meanwhile, second passes read the changed files during one common pause of the writers. The result is
 * crash-consistent.
 */
import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { open, utimes, writeFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { basename, dirname, join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { WhilePaused } from "#capabilities/volumes/contract/volume-access.ts";
import { assert } from "#lib/assert.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { runCommand, runLongCommand } from "#platform/host/run-command.ts";
import { BackupError, type JobOf, type Meet } from "../../contract/backup-jobs.ts";
import type { Restic, ResticRun } from "./restic.ts";
import { incompleteStatus } from "./restic-failure.ts";
import { parentFlags, type TakenSnapshot, takeSnapshot } from "./take-snapshot.ts";

/** Some file systems round times to seconds, and a write gets its time before it is carried out. */
const marginMs = 2_000;
const gateCheckMs = 20;
/** A board ends every pause after 60 s, and its data is then void. */
const jointPauseMsMax = 50_000;

/** How many restic processes may start before the pause. Each uses about 70 MB; the others start during it. */
const waitingMax = Math.max(1, Math.floor(totalmem() / (256 * 1024 * 1024)));

interface SavedVolume extends Pick<JobOf<"saveClaim">, "labels" | "parent" | "mayBeEmpty"> {
  /** The directory to save, or a single file. */
  readonly directory: string;
}

interface Pause {
  readonly pauseMsMax: number;
  readonly whilePaused: WhilePaused;
  /** Set if other boards save the rest of the application. */
  readonly meet?: Meet | undefined;
}

type SavedSnapshot = Omit<TakenSnapshot, "isComplete">;

/** A volume after its first pass. */
interface VolumeAfterFirstPass {
  readonly first: TakenSnapshot;
  readonly needsSecond: () => Promise<boolean>;
  readonly mark: () => Promise<unknown>;
  readonly second: (options: readonly string[], signal?: AbortSignal) => Promise<TakenSnapshot>;
}

/** Saves one directory as a restic snapshot. Throws `BackupError`. */
export async function saveVolume(
  restic: Restic,
  directory: string,
  request: Omit<SavedVolume, "directory"> & Pause,
): Promise<SavedSnapshot & { readonly pausedMs: number }> {
  const { outcomes, pausedMs } = await saveVolumes(restic, [{ ...request, directory }], { ...request, needsAll: true });
  const [outcome] = outcomes.values();
  assert(outcome !== undefined, "a single volume waits for no other");
  if (outcome instanceof BackupError) throw outcome;
  return { ...outcome, pausedMs };
}

/**
 * Saves several volumes in one pause, and returns a snapshot or an error for each. With `needsAll`, a failed first pass
 * ends the work, and only that error is returned. Throws `BackupError` if the pause fails.
 */
export async function saveVolumes<Volume extends SavedVolume>(
  restic: Restic,
  volumes: readonly Volume[],
  request: Pause & { readonly needsAll: boolean },
): Promise<{ outcomes: Map<Volume, SavedSnapshot | BackupError>; pausedMs: number; hasMet?: boolean | undefined }> {
  const outcomes = new Map<Volume, SavedSnapshot | BackupError>();
  const begun = new Map<Volume, VolumeAfterFirstPass>();
  for (const volume of volumes) {
    try {
      begun.set(volume, await runFirstPass(restic, volume));
    } catch (thrown) {
      if (!(thrown instanceof BackupError)) throw thrown;
      outcomes.set(volume, thrown);
      if (request.needsAll) return { outcomes, pausedMs: 0 };
    }
  }
  const { seconds, pausedMs, hasMet } = await runSecondPasses(restic, Array.from(begun.values()), request);
  for (const [volume, each] of begun) {
    const { snapshot, files, bytes, hasChanges } = seconds.get(each) ?? each.first;
    outcomes.set(volume, { snapshot, files, bytes, hasChanges: hasChanges || each.first.hasChanges });
  }
  return { outcomes, pausedMs, hasMet };
}

async function runFirstPass(
  restic: Restic,
  { directory, labels, parent, mayBeEmpty }: SavedVolume,
): Promise<VolumeAfterFirstPass> {
  const place = { cwd: dirname(directory), behind: noSymlinkMountCommand(directory) };
  const pass = async (options: readonly string[], run: ResticRun) => {
    const args = ["--one-file-system", ...options, "--", basename(directory)];
    const taken = await takeSnapshot(restic, labels, args, { ...place, ...run });
    if (taken.files > 0 || mayBeEmpty) return taken;
    throw new BackupError("VolumeEmpty", "its volume has no files, but its last backup has");
  };
  const changes = await watchChanges(directory, restic.scratch);
  // The first pass does not fail if files vanish while they are read.
  const first = await pass(parentFlags(parent), { tolerates: incompleteStatus });
  return {
    first,
    needsSecond: async () => !first.isComplete || (await changes.exist()),
    mark: changes.mark,
    second: (options, signal) => pass([...parentFlags(first.snapshot), ...options], { ...(signal && { signal }) }),
  };
}

async function runSecondPasses(restic: Restic, all: readonly VolumeAfterFirstPass[], request: Pause) {
  const seconds = new Map<VolumeAfterFirstPass, TakenSnapshot>();
  if (request.pauseMsMax === 0) {
    for (const each of all) if (!each.first.isComplete) seconds.set(each, await each.second([]));
    return { seconds, pausedMs: 0 };
  }
  const { meet } = request;
  await meet?.();
  // Checks for changes only after all first passes, so that the snapshots of unchanged volumes show one moment.
  const changed: VolumeAfterFirstPass[] = [];
  for (const each of all) if (await each.needsSecond()) changed.push(each);
  if (changed.length === 0 && meet === undefined) return { seconds, pausedMs: 0 };

  const ending = new AbortController();
  const running: Promise<unknown>[] = [];
  const start = (each: VolumeAfterFirstPass, options: readonly string[]) => {
    const pass = each.second(options, ending.signal);
    running.push(pass.catch(() => {}));
    return pass;
  };
  const gates = new AsyncDisposableStack();
  try {
    const waiting = new Map<VolumeAfterFirstPass, () => Promise<TakenSnapshot>>();
    for (const each of changed.slice(0, waitingMax)) {
      const gate = join(restic.scratch, `gate-${randomUUID()}`);
      await runCommand(["mkfifo", gate]);
      // The named pipe blocks restic until the pause. By then restic has derived its key and locked the repository,
      // which takes seconds on a board and so stays out of the pause.
      const pass = start(each, [`--exclude-file=${gate}`]);
      const opened = gates.use(await openPipeWhenRead(gate, pass));
      waiting.set(each, () => opened.close().then(() => pass));
    }
    // No board pauses before all are ready to.
    await meet?.();
    const paused = await runWhilePaused(request, async () => {
      for (const each of all) {
        if (!changed.includes(each) && !(await each.needsSecond())) continue;
        await each.mark();
        seconds.set(each, await (waiting.get(each)?.() ?? start(each, [])));
      }
    });
    return { seconds, ...paused };
  } finally {
    ending.abort(new Error("the pass is over"));
    await gates.disposeAsync();
    await Promise.all(running);
  }
}

/** Runs `pass` while the writers are paused. They stay paused until those of the other boards are, if there is time. */
async function runWhilePaused(
  { whilePaused, pauseMsMax, meet }: Pause,
  pass: () => Promise<void>,
): Promise<{ readonly pausedMs: number; readonly hasMet?: boolean | undefined }> {
  try {
    return await whilePaused(async () => {
      const startMs = performance.now();
      const late = AbortSignal.timeout(pauseMsMax);
      const meeting =
        meet &&
        untilAborted(meet(), AbortSignal.timeout(Math.min(pauseMsMax, jointPauseMsMax))).then(
          () => true,
          () => false,
        );
      await untilAborted(pass(), late).catch((thrown: unknown) => {
        throw late.aborted ? pauseTooLongError(pauseMsMax) : thrown;
      });
      const hasMet = await meeting;
      return { pausedMs: Math.round(performance.now() - startMs), hasMet };
    });
  } catch (thrown) {
    if (thrown instanceof BackupError) throw thrown;
    throw new BackupError("HoldFailed", `its pods could not be paused (${messageOf(thrown)}): see their events`);
  }
}

function pauseTooLongError(pauseMsMax: number): BackupError {
  return new BackupError(
    "PauseTooLong",
    `the files that changed during the backup could not be saved in a pause of ${pauseMsMax / 1_000} s: raise spec.maxPauseSeconds, or choose a quieter time or a nearer repository`,
  );
}

/** Opens the named pipe as soon as restic reads it. Rejects if restic fails first. */
async function openPipeWhenRead(gate: string, restic: Promise<unknown>) {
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
 * Detects files that change from now on. Flushes all pages first, because an mmap write updates a file's times only on
 * a clean page. A changed file may change again unnoticed, so `mark` makes restic always read it.
 */
async function watchChanges(directory: string, scratch: string) {
  const reference = join(scratch, `since-${randomUUID()}`);
  const since = new Date(Date.now() - marginMs);
  await writeFile(reference, "");
  await utimes(reference, since, since);
  await runLongCommand(["sync", "--file-system", directory]);
  const find = (...action: string[]) =>
    runLongCommand(["env", "PATH=/usr/bin:/bin", "find", directory, "-xdev", "-cnewer", reference, ...action]);
  return {
    // A failed `find` counts as a change, because it fails if a file has just been removed.
    exist: () =>
      find("-print", "-quit").then(
        (found) => found !== "",
        () => true,
      ),
    mark: () => find("-type", "f", "-execdir", "touch", "-a", "--no-create", "--no-dereference", "{}", "+"),
  };
}

/** Builds a wrapper that mounts the directory with `nosymfollow`, so that a pod cannot redirect restic by a link. */
function noSymlinkMountCommand(directory: string): string[] {
  return ["unshare", "--mount", "sh", "-c", 'mount --bind -o ro,nosymfollow "$0" "$0" && exec "$@"', directory];
}
