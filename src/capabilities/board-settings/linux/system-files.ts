/** Replaces, saves and restores files of the board's system, so that a power cut leaves the old one or the new one. */
import { chmod, mkdir, readFile, readlink, rename, rm, stat, symlink } from "node:fs/promises";
import { dirname } from "node:path";
import { z } from "zod";
import { ignoreCodes, ignoreMissing } from "#lib/errors.ts";
import { sameJson } from "#lib/same-json.ts";
import type { RunCommand } from "#platform/host/run-command.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";

export interface System {
  /** The root of the file system: `/`, except in tests. */
  readonly root: string;
  readonly run: RunCommand;
}

export const savedFileSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("absent"), path: z.string() }),
  z.object({ type: z.literal("link"), path: z.string(), target: z.string() }),
  z.object({ type: z.literal("file"), path: z.string(), base64: z.string(), mode: z.int() }),
]);
export type SavedFile = z.infer<typeof savedFileSchema>;

export function readText(path: string): Promise<string | undefined> {
  return readFile(path, "utf8").catch(ignoreMissing);
}

export async function readMode(path: string): Promise<number | undefined> {
  const found = await stat(path).catch(ignoreMissing);
  return found && found.mode & 0o7777;
}

/** Creates the file's directory if only that is missing. The modes are set afterwards, because the service has a narrow umask. */
export async function replaceFile(path: string, content: string | Uint8Array, mode: number): Promise<void> {
  const directory = dirname(path);
  if ((await readMode(directory)) === undefined) {
    await mkdir(directory);
    await chmod(directory, 0o755);
    await syncDirectory(dirname(directory));
  }
  await writeDurably(path, content, mode);
  // FAT has no modes.
  await chmod(path, mode).catch(ignoreCodes("EPERM"));
}

export async function replaceLink(path: string, target: string): Promise<void> {
  const aside = `${path}.new`;
  await rm(aside, { force: true });
  await symlink(target, aside);
  await rename(aside, path);
  await syncDirectory(dirname(path));
}

/** Also removes what an interrupted `replaceFile` has left. */
export async function removeFile(path: string): Promise<void> {
  for (const each of [path, `${path}.new`]) await rm(each, { force: true });
  await syncDirectory(dirname(path)).catch(ignoreMissing);
}

export async function saveFile(path: string): Promise<SavedFile> {
  const target = await readlink(path).catch(ignoreCodes("ENOENT", "EINVAL"));
  if (target !== undefined) return { type: "link", path, target };
  const mode = await readMode(path);
  return mode === undefined
    ? { type: "absent", path }
    : { type: "file", path, base64: await readFile(path, "base64"), mode };
}

/** Leaves an unchanged file alone: what has refused the change, such as a read-only disk, would refuse this too. */
export async function restoreFile(saved: SavedFile): Promise<void> {
  if (sameJson(await saveFile(saved.path), saved)) return;
  switch (saved.type) {
    case "absent":
      return removeFile(saved.path);
    case "link":
      return replaceLink(saved.path, saved.target);
    case "file":
      return replaceFile(saved.path, Buffer.from(saved.base64, "base64"), saved.mode);
  }
}
