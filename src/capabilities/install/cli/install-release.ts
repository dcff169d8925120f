/** The release that a laptop installs on boards, and the options that name it. */
import { type Command, Option } from "commander";
import { join as joinWords } from "shlex";
import type { EngineName } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";

/** A board's processor architecture, by its name in Debian and Kubernetes. */
export type BoardArchitecture = "amd64" | "arm64";

export interface ReleaseFlags {
  /** The release's directory or URL; by default the release in the npm package. */
  readonly release?: string;
  /** The SHA-256 hash that the release's `SHA256SUMS` must have. */
  readonly sums?: string;
}

/** A release file on this machine whose size and checksum have been verified. */
export interface CheckedFile {
  readonly name: string;
  readonly path: string;
  readonly size: number;
  readonly sha256: string;
}

/** A release to install on boards. Disposing of it deletes the downloaded files. */
export interface InstallRelease extends AsyncDisposable {
  readonly version: string;
  /** The release's URL, if boards can use it as an apt repository. */
  readonly aptUrl: string | undefined;
  /**
   * The files that `install.sh` needs beside itself, including itself. Each is downloaded and checked once. A system
   * without dpkg gets the executable and the units instead of the package. Throws `UsageError`.
   */
  filesFor(
    system: { readonly architecture: BoardArchitecture; readonly hasDpkg: boolean },
    onProgress: (what: string, bytes: number, totalBytes: number) => void,
  ): Promise<readonly CheckedFile[]>;
}

export interface InstallerSettings extends Pick<InstallRelease, "aptUrl"> {
  readonly engine: EngineName | undefined;
  /** The user has not chosen the engine, so Docker may replace a Podman that is too old. */
  readonly isEngineDefault?: boolean;
}

/** Builds the arguments with which `install.sh` installs and fixes a board, without joining a fleet. */
export function formatInstallerArguments({ engine, aptUrl }: InstallerSettings): string {
  return joinWords([
    "--no-fleet",
    "--fix",
    ...(engine === undefined ? [] : ["--engine", engine]),
    ...(aptUrl === undefined ? [] : ["--apt-url", aptUrl]),
  ]);
}

/** Adds the options `--release` and `--sums` to the command. */
export function addReleaseOptions(command: Command): Command {
  return command
    .addOption(
      new Option("--release <dir|url>", "a release's directory or URL; by default this package's").env(
        "BRAMBLE_RELEASE",
      ),
    )
    .option("--sums <sha256>", "the hash that the release's SHA256SUMS must have; needed with http://", parseSha256);
}

function parseSha256(text: string): string {
  const hash = text.trim().toLowerCase();
  if (/^[0-9a-f]{64}$/.test(hash)) return hash;
  throw new UsageError("--sums needs 64 hex digits: give the hash that `sha256sum SHA256SUMS` prints");
}
