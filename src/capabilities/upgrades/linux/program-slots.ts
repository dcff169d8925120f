/**
 * Manages the program's versions in the files that `packaging/starter` reads (docs/design/program-versions.md). The
 * starter's choice changes only through a single rename, made after all files that it points to are flushed.
 */
import { existsSync } from "node:fs";
import { chmod, open, readdir, readFile, readlink, rename, rm, stat, statfs, symlink } from "node:fs/promises";
import { uptime } from "node:os";
import { dirname, join } from "node:path";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { compareVersions, isVersion } from "#api/release-version.ts";
import { assert } from "#lib/assert.ts";
import { messageOf, OperationalError, TerminalError } from "#lib/errors.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import type { Installed, Slots } from "../board/ports.ts";
import type { ReleaseFile } from "../contract/release-list.ts";
import { requireListedFile } from "./listed-file.ts";

export interface ProgramSlotsOptions {
  readonly directory: string;
  /** The directory with the executable and version that the package or `install.sh` installed. Only read here. */
  readonly packageDirectory: string;
  /** The version that the starter chose for this process. */
  readonly running: string;
  /** How long `packaging/starter` gives a new version to be confirmed. */
  readonly trialMs: number;
  readonly restart: () => Promise<void>;
}

export class ProgramSlots implements Slots {
  readonly #options: ProgramSlotsOptions;

  constructor(options: ProgramSlotsOptions) {
    this.#options = options;
  }

  async read(): Promise<Installed> {
    const { running, trialMs } = this.#options;
    if (await this.#isOnTrial()) {
      const beganSeconds = Number((await this.#readText("trial/starts")).trim().split(" ").at(-1));
      const elapsedMs = (uptime() - beganSeconds) * 1_000;
      const trial = { note: await this.#readText("trial/note"), time: { elapsedMs, limitMs: trialMs } };
      return { running, previous: await this.#readText("trial/fallback"), trial };
    }
    // If a newer package has overridden the link `current`, that link names the previous version.
    const previous = (await this.#readLinkedVersion("current")) ?? (await this.#readLinkedVersion("previous"));
    const staged = await this.#readLinkedVersion("staged");
    const returned = await this.#readFailedTrial();
    return { running, ...(previous && { previous }), ...(staged && { staged }), ...(returned && { returned }) };
  }

  async measureSpace({ size }: ReleaseFile): Promise<{ readonly needed: number; readonly free: number }> {
    const { directory } = this.#options;
    const { bavail, bsize } = await statfs(existsSync(directory) ? directory : dirname(directory));
    let free = bavail * bsize;
    for (const name of await this.#replaceableDirectories())
      free += (await stat(this.#path(name, "bramble")).catch(() => undefined))?.size ?? 0;
    return { needed: size, free };
  }

  /** Copies the executable in beside the running version. Throws `TerminalError` if it can never run on this board. */
  async stage(version: string, file: ReleaseFile, path: string, signal: AbortSignal): Promise<void> {
    assert(isVersion(version) && version !== this.#options.running, "another version is staged");
    await this.#requireNoTrial();
    const packaged = await this.#readPackageVersion();
    if (file.packageMin !== undefined && compareVersions(packaged, file.packageMin) < 0)
      throw new TerminalError(
        `version ${version} needs the service of the package ${file.packageMin} or newer, and this board has ${packaged}: run the release's install.sh on it`,
      );
    await this.#linkRunning();
    await this.endWatch();
    await rm(this.#path("staged"), { force: true });
    for (const name of await this.#replaceableDirectories()) await this.#removeDirectory(name);
    const aside = this.#path("incoming");
    try {
      await makeDirectory(aside);
      await copyExecutable(path, join(aside, "bramble"), file, signal);
      await requireVersion(join(aside, "bramble"), version);
      await syncDirectory(aside);
      await rename(aside, this.#path(version));
    } finally {
      await rm(aside, { recursive: true, force: true });
    }
    await syncDirectory(this.#options.directory);
    await this.#writeSymlink("staged", version);
  }

  async start(version: string, note: string): Promise<void> {
    const { running, restart } = this.#options;
    if (version === running) return;
    await this.#requireNoTrial();
    if (!(await this.#hasVersion(version))) throw new OperationalError(`version ${version} is not on this board`);
    await this.#linkRunning();
    // Record the installed package's version, so that the starter prefers `version` to it, even if it is newer.
    if (existsSync(this.#path(version))) {
      await writeDurably(this.#path(version, "package"), await this.#readPackageVersion());
      await chmod(this.#path(version, "package"), 0o644);
    }
    for (const name of ["watched", "returned", "trial"]) await this.#removeDirectory(name);
    await this.#writeDirectory("trial", { version, fallback: running, note });
    await rm(this.#path("staged"), { force: true });
    await syncDirectory(this.#options.directory);
    await restart();
  }

  async confirmTrial(): Promise<void> {
    if (!(await this.#isOnTrial())) return;
    await this.#writeSymlink("previous", await this.#readText("trial/fallback"));
    await this.#writeSymlink("current", this.#options.running);
    await this.#removeDirectory("trial");
  }

  async abortTrial(cause: string): Promise<void> {
    if (!(await this.#isOnTrial())) return;
    // On a full disk the cause is lost, but the restart still ends the trial.
    await writeDurably(this.#path("trial/cause"), cause).catch(() => {});
    await this.#options.restart();
  }

  async beginWatch(note: string): Promise<void> {
    const { running } = this.#options;
    // The starter goes back by renaming `previous` to `current`, which would not displace an installed package.
    const isChosen = (await readlink(this.#path("current")).catch(() => "")) === running;
    if (!isChosen || (await this.#readText("watched/version")) === running) return;
    await this.endWatch();
    await this.#writeDirectory("watched", { version: running, note });
  }

  endWatch(): Promise<void> {
    return this.#removeDirectory("watched");
  }

  async #isOnTrial(): Promise<boolean> {
    return (await this.#readText("trial/version")) === this.#options.running;
  }

  async #requireNoTrial(): Promise<void> {
    if (await this.#isOnTrial()) throw new OperationalError(`version ${this.#options.running} is still on trial`);
  }

  async #readFailedTrial(): Promise<Installed["returned"]> {
    const from = await this.#readText("returned/version");
    if (from === "") return undefined;
    const cause =
      (await this.#readText("returned/cause")).trim() || "the cause could not be recorded: the disk may be full";
    return { from, cause, note: await this.#readText("returned/note") };
  }

  /** Points `current` at the running version, so that changes to other versions cannot affect the starter's choice. */
  async #linkRunning(): Promise<void> {
    const { directory, running } = this.#options;
    await makeDirectory(directory);
    await syncDirectory(dirname(directory));
    const overruled = await this.#readLinkedVersion("current");
    if (overruled !== undefined) await this.#writeSymlink("previous", overruled);
    await this.#writeSymlink("current", running);
  }

  /** The directories that `stage` removes. */
  async #replaceableDirectories(): Promise<readonly string[]> {
    const { directory, running } = this.#options;
    const names = existsSync(directory) ? await readdir(directory) : [];
    return names.filter((name) => name === "incoming" || (isVersion(name) && name !== running));
  }

  /** Returns the version that a symlink points to, if that version is installed and is not running. */
  async #readLinkedVersion(link: string): Promise<string | undefined> {
    const version = await readlink(this.#path(link)).catch(() => "");
    return version !== this.#options.running && (await this.#hasVersion(version)) ? version : undefined;
  }

  async #hasVersion(version: string): Promise<boolean> {
    return (
      isVersion(version) &&
      (existsSync(this.#path(version, "bramble")) || version === (await this.#readPackageVersion()))
    );
  }

  async #readPackageVersion(): Promise<string> {
    return (await readFile(join(this.#options.packageDirectory, "version"), "utf8")).trim();
  }

  async #writeSymlink(name: string, version: string): Promise<void> {
    const aside = this.#path(`${name}.new`);
    await rm(aside, { force: true });
    await symlink(version, aside);
    await rename(aside, this.#path(name));
    await syncDirectory(this.#options.directory);
  }

  /** Writes the files aside first, so that an incomplete directory is never visible. */
  async #writeDirectory(name: string, files: Readonly<Record<string, string>>): Promise<void> {
    await this.#removeDirectory("incoming");
    await makeDirectory(this.#path("incoming"));
    for (const [file, text] of Object.entries(files)) await writeDurably(this.#path("incoming", file), text);
    await rename(this.#path("incoming"), this.#path(name));
    await syncDirectory(this.#options.directory);
  }

  /** Renames before deleting, so that a half-deleted directory is never visible. */
  async #removeDirectory(name: string): Promise<void> {
    if (!existsSync(this.#path(name))) return;
    const discarded = this.#path("discarded");
    await rm(discarded, { recursive: true, force: true });
    await rename(this.#path(name), discarded);
    await syncDirectory(this.#options.directory);
    await rm(discarded, { recursive: true });
  }

  /** Returns the file's text, or "" if the file does not exist. */
  async #readText(name: string): Promise<string> {
    return existsSync(this.#path(name)) ? readFile(this.#path(name), "utf8") : "";
  }

  #path(...names: string[]): string {
    return join(this.#options.directory, ...names);
  }
}

/** Creates a world-readable directory despite the service's umask, because all users run the program. */
async function makeDirectory(path: string): Promise<void> {
  await makeDirectories(path);
  await chmod(path, 0o755);
}

async function copyExecutable(from: string, to: string, file: ReleaseFile, signal: AbortSignal): Promise<void> {
  await using copy = await open(to, "wx", 0o600);
  await requireListedFile(from, file, signal, (chunk) => copy.writeFile(chunk));
  await copy.chmod(0o755);
  await copy.sync();
}

/** Runs the new executable once, to detect a wrong architecture, a missing library or `noexec` before the switch. */
async function requireVersion(executable: string, version: string): Promise<void> {
  const said = await runCommand([executable, "version"]).catch((cause: unknown) => {
    throw new TerminalError(`version ${version} does not run on this board: ${messageOf(cause).slice(0, 300)}`, {
      cause,
    });
  });
  if (!said.split(/\s+/).includes(version))
    throw new TerminalError(
      `the program of release ${version} calls itself ${JSON.stringify(said.trim().slice(0, 60))}: build the release again`,
    );
}
