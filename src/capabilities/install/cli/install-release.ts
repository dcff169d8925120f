/** The release that a laptop installs on boards, and the options that name it. */
import { type Command, Option } from "commander";
import { UsageError } from "../../../lib/errors.ts";

/** As Debian and Kubernetes name them. */
export type BoardArchitecture = "amd64" | "arm64";

export interface ReleaseFlags {
  /** A directory or a URL. */
  readonly release: string;
  /** The SHA-256 hash that the release's `SHA256SUMS` must have. */
  readonly sums?: string;
}

/** A file of the release on this machine, which matches the release's lists. */
export interface CheckedFile {
  readonly name: string;
  readonly path: string;
  readonly size: number;
  readonly sha256: string;
}

/** Disposing of it deletes the downloaded files. */
export interface InstallRelease extends AsyncDisposable {
  readonly version: string;
  /**
   * The files that `install.sh` needs beside itself, including itself. Each is downloaded and checked once. A system
   * without dpkg gets the executable and the units instead of the package. Throws `UsageError`.
   */
  filesFor(
    system: { readonly architecture: BoardArchitecture; readonly hasDpkg: boolean },
    onProgress: (what: string, bytes: number, totalBytes: number) => void,
  ): Promise<readonly CheckedFile[]>;
}

/** Adds the options of `ReleaseFlags`. */
export function releaseOptions(command: Command, { isRequired = true } = {}): Command {
  return command
    .addOption(
      new Option("--release <dir|url>", "the release to install: its directory, or its URL")
        .env("BRAMBLE_RELEASE")
        .makeOptionMandatory(isRequired),
    )
    .option("--sums <sha256>", "the hash that the release's SHA256SUMS must have; needed with http://", sha256Value);
}

function sha256Value(text: string): string {
  const hash = text.trim().toLowerCase();
  if (/^[0-9a-f]{64}$/.test(hash)) return hash;
  throw new UsageError("--sums needs 64 hex digits: give the hash that `sha256sum SHA256SUMS` prints");
}
