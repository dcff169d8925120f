/**
 * Loads LevelDB's native addon from the single executable. The dynamic linker needs a file, so the addon is written to
 * the data directory: it is writable, allows execution (Debian's `/run` does not), and is removed when the board leaves
 * its fleet. The file is written once per version.
 */
import { createHash } from "node:crypto";
import { chmodSync, lstatSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { messageOf, UsageError } from "#lib/errors.ts";
import { embeddedFile, isSingleExecutable } from "../host/embedded-files.ts";

const fileName = "classic-level.node";

/** The addon's exports, filled on load. The bundle passes them to `classic-level` instead of using its loader. */
export const nativePart: Record<string, unknown> = {};
let isLoaded = false;

/** Loads the addon; call this before using LevelDB. Throws `UsageError` if the file cannot be written or loaded. */
export function loadNativeAddon(dataDir: string): void {
  if (!isSingleExecutable || isLoaded) return;
  const bytes = embeddedFile(fileName);
  if (bytes === undefined) throw new Error(`this executable lacks ${fileName}`);
  const directory = join(dataDir, "native");
  try {
    process.dlopen({ exports: nativePart }, ensureExecutableFile(directory, fileName, bytes));
  } catch (cause) {
    throw new UsageError(
      `LevelDB cannot be loaded from ${directory} (${messageOf(cause)}): the data directory must be writable, and on a file system that is mounted without noexec`,
      { cause },
    );
  }
  isLoaded = true;
}

/** Ensures that an executable file contains exactly `bytes`, and that only this user can change it. Returns its path. */
export function ensureExecutableFile(directory: string, name: string, bytes: Uint8Array): string {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const { uid, mode } = lstatSync(directory);
  if (uid !== process.getuid?.()) throw new Error(`${directory} belongs to another user`);
  if ((mode & 0o077) !== 0) chmodSync(directory, 0o700);
  const path = join(directory, name);
  if (hashOfFile(path) === sha256Hex(bytes)) return path;
  const aside = `${path}.new`;
  rmSync(aside, { force: true });
  // Create the file exclusively: if it exists now, another process has put it there.
  writeFileSync(aside, bytes, { flag: "wx", mode: 0o500 });
  renameSync(aside, path);
  return path;
}

function hashOfFile(path: string): string | undefined {
  // Reject a symlink, because its target could be changed later.
  if (lstatSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
  return sha256Hex(readFileSync(path));
}

function sha256Hex(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("hex");
}
