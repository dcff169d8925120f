/** Runs restic on one repository, within limits that suit a small board. */

import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { totalmem } from "node:os";
import { join } from "node:path";
import { finishProcess, startProcess } from "#platform/host/child-process.ts";
import { installProgram } from "#platform/host/install-program.ts";
import { proxyEnvironment } from "#platform/host/proxy-environment.ts";
import { isInstalled, searchPath } from "#platform/host/run-command.ts";
import { BackupError, type Repository } from "../../contract/backup-jobs.ts";
import { buildResticAccess, type ResticAccess } from "./restic-access.ts";
import { explainResticFailure, isRetryPointless } from "./restic-failure.ts";

/** A tmpfs, so that restic's cache, its temporary packs and the keys are never written to the SD card. */
const scratchParent = "/dev/shm";
const scratchName = "bramble-restic";
const errorLengthMax = 32_768;
const mebibyte = 1024 * 1024;

export interface ResticRun {
  readonly cwd?: string;
  /** A wrapper command, to which restic's command line is appended. */
  readonly behind?: readonly string[];
  readonly timeoutMs?: number;
  /** Aborts this run of restic, but not later ones. */
  readonly signal?: AbortSignal;
  /** An exit status that is no failure, besides 0. */
  readonly tolerates?: number;
}

export interface ResticOutcome {
  readonly output: Buffer;
  /** The last part of restic's error output. */
  readonly stderr: string;
  readonly status: number;
}

export class Restic implements AsyncDisposable {
  readonly repository: Repository;
  /** A directory in memory that lasts as long as this object. */
  readonly scratch: string;
  readonly #access: ResticAccess;
  readonly #signal: AbortSignal;
  readonly #cache: string;

  private constructor(repository: Repository, scratch: string, signal: AbortSignal, cache: string | undefined) {
    this.#cache = cache ?? join(scratch, "cache");
    this.repository = repository;
    this.scratch = scratch;
    this.#access = buildResticAccess(repository, scratch);
    this.#signal = signal;
  }

  /**
   * Prepares restic for a repository. Installs it if missing, or throws `UsageError`. `user` labels the scratch
   * directory for `removeScratchDirectories`. Without `cache`, restic's cache lasts as long as this object.
   */
  static async open(repository: Repository, user: string, signal: AbortSignal, cache?: string): Promise<Restic> {
    if (!isInstalled("restic")) await installProgram("restic");
    if (repository.address.startsWith("sftp:") && !isInstalled("ssh")) await installProgram("ssh", "openssh-client");
    const restic = new Restic(repository, await createScratchDirectory(user), signal, cache);
    try {
      // restic 0.14 does not create the cache for a check, and then fetches each directory listing separately.
      await mkdir(restic.#cache, { recursive: true });
      for (const [path, text] of Object.entries(restic.#access.files)) await writeFile(path, text, { mode: 0o600 });
      return restic;
    } catch (thrown) {
      await restic[Symbol.asyncDispose]();
      throw thrown;
    }
  }

  /** Runs one restic command. Throws `BackupError`, or the abort reason. */
  async run(args: readonly string[], run: ResticRun = {}): Promise<ResticOutcome> {
    const signal = AbortSignal.any([this.#signal, run.signal ?? this.#signal]);
    signal.throwIfAborted();
    const { output, isLate, ...end } = await this.#spawnRestic(args, run, signal);
    const sshLog = await this.#takeSshLog();
    signal.throwIfAborted();
    if (end.status !== undefined && [0, run.tolerates].includes(end.status))
      return { output, stderr: end.stderr, status: end.status };
    // After a timeout, use restic's output only if it shows retries, because it may then name the cause.
    if (!isLate || end.stderr.includes("retrying"))
      throw explainResticFailure(
        { ...end, sshLog, command: args[0] ?? "" },
        this.repository,
        join(scratchParent, scratchName),
      );
    const message = `the repository ${this.repository.place} does not answer in time: check its server or disk`;
    throw new BackupError("RepositoryFailed", message);
  }

  /** Lists the IDs of the repository's snapshots or locks. Throws if the listing fails. */
  async list(type: "snapshots" | "locks", timeoutMs: number): Promise<string[]> {
    const { output } = await this.run(["list", type, "--quiet", "--no-lock"], { timeoutMs });
    return output.toString().match(/^[0-9a-f]{64}$/gm) ?? [];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await rm(this.scratch, { recursive: true, force: true });
  }

  /** The messages of ssh since the last call. */
  async #takeSshLog(): Promise<string> {
    const path = this.#access.sshLog;
    if (path === undefined) return "";
    const text = await readFile(path, "utf8").catch(() => "");
    await rm(path, { force: true });
    return text.slice(-errorLengthMax);
  }

  async #spawnRestic(
    args: readonly string[],
    { cwd = this.scratch, behind = [], timeoutMs }: ResticRun,
    signal: AbortSignal,
  ) {
    const [file = "", ...rest] = [...behind, ...resourceLimitCommand(), "restic", ...this.#access.options, ...args];
    const restic = startProcess([file, ...rest], {
      cwd,
      env: this.#buildEnvironment(),
      stdio: ["ignore", "pipe", "pipe"],
      // A process group of its own, so that ssh ends with restic.
      detached: true,
      timeoutMs,
      signal,
      // After SIGINT, restic removes its lock.
      stopSignal: "SIGINT",
      stderrMax: errorLengthMax,
      keepsStderrEnd: true,
    });
    restic.child.stderr?.on("data", () => {
      if (isRetryPointless(restic.stderr(), timeoutMs !== undefined)) restic.stop();
    });
    const { status, error, stderr, output, isLate, isStopped } = await finishProcess(restic);
    if (error !== undefined) return { status: 1, stderr: `Fatal: ${error.message}`, output, isLate };
    // Count an interrupted restic as failed, because it may exit with any status, even 0.
    return { status: isStopped ? 1 : status, stderr, output, isLate };
  }

  #buildEnvironment(): NodeJS.ProcessEnv {
    const { scratch } = this;
    const isServer = !this.repository.address.startsWith("rest:");
    return {
      ...(isServer && proxyEnvironment()),
      PATH: searchPath(),
      LC_ALL: "C",
      TZ: "UTC",
      HOME: scratch,
      TMPDIR: scratch,
      RESTIC_CACHE_DIR: this.#cache,
      RESTIC_PACK_SIZE: "8",
      // Go's collector would let the heap double, and each processor gets buffers for compression.
      GOGC: "20",
      GOMAXPROCS: "2",
      ...this.#access.environment,
    };
  }
}

/** Builds a wrapper that ends restic with this process, limits its memory, and makes the OOM killer prefer it. */
function resourceLimitCommand(): string[] {
  const dataBytes = Math.max(256 * mebibyte, Math.floor(totalmem() / 2));
  return [
    ...["setpriv", "--pdeathsig=INT", "choom", "--adjust=1000", "--"],
    ...["prlimit", `--data=${dataBytes}`, "--core=0"],
  ];
}

function scratchPrefix(user: string): string {
  return `${scratchName}.${user}.`;
}

export function createScratchDirectory(user: string): Promise<string> {
  return mkdtemp(join(scratchParent, scratchPrefix(user)));
}

/** Removes the scratch directories that a killed process of that user has left. */
export async function removeScratchDirectories(user: string): Promise<void> {
  const names = (await readdir(scratchParent)).filter((name) => name.startsWith(scratchPrefix(user)));
  for (const name of names) await rm(join(scratchParent, name), { recursive: true, force: true });
}
