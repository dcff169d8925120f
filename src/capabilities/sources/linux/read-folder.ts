/** Reads the manifests of a folder on this board. */

import { createHash } from "node:crypto";
import { constants } from "node:fs";
import { lstat, readdir, readFile, readlink, realpath } from "node:fs/promises";
import { isAbsolute, join, relative } from "node:path";
import type { ManifestFile } from "../../../api-machinery/manifests/objects-of-file.ts";
import { ignoreMissing, messageOf } from "../../../lib/errors.ts";
import { SourceError } from "../leader/ports.ts";
import { checkFileSizes, type FileTree, type SourceContent } from "./manifest-tree.ts";
import { readSourceContent } from "./source-content.ts";

export interface FolderContent extends SourceContent {
  /** A digest of the files' names and contents. */
  readonly digest: string;
  /** The last change of a manifest or of a folder. */
  readonly changedMs: number;
}

/** Reads the manifests and Compose projects in a folder of this board. Throws `SourceError`. */
export async function readFolder(folder: string, board: string, namespace: string): Promise<FolderContent> {
  try {
    return await readFolderContent(await realpath(folder), `the folder ${folder}`, namespace);
  } catch (thrown) {
    if (thrown instanceof SourceError) throw thrown;
    throw new SourceError(
      "NotFound",
      `the leader ${board} cannot read ${folder} (${messageOf(thrown)}): put the folder on every voter`,
    );
  }
}

async function readFolderContent(root: string, name: string, namespace: string): Promise<FolderContent> {
  if (!(await lstat(root)).isDirectory()) throw new Error("it is not a folder");
  const hash = createHash("sha256");
  let changedMs = 0;
  const sizeOf = async (path: string) => {
    const { ctimeMs, size } = await lstat(join(root, path));
    changedMs = Math.max(changedMs, ctimeMs);
    return size;
  };
  const tree: FileTree = {
    name,
    typeOf: (path) => readEntryType(join(root, path)),
    async namesIn(path) {
      await sizeOf(path);
      return readdir(join(root, path));
    },
    async targetOf(link) {
      const target = await readlink(join(root, link));
      return isAbsolute(target) ? relative(join(root, link, ".."), target) : target;
    },
    sizesOf: (paths) => Promise.all(paths.map(sizeOf)),
    async read(paths) {
      checkFileSizes(await Promise.all(paths.map(async (path) => ({ path, size: await sizeOf(path) }))));
      const files: ManifestFile[] = [];
      for (const path of paths) {
        const bytes = await readFile(join(root, path), { flag: constants.O_NOFOLLOW | constants.O_NONBLOCK });
        hash.update(`${path}\0${bytes.length}\0`).update(bytes);
        files.push({ path, bytes });
      }
      return files;
    },
  };
  const content = await readSourceContent(tree, ".", namespace);
  // A project's objects also depend on which files exist.
  for (const { object } of content.projects?.flatMap(({ objects }) => objects) ?? [])
    hash.update(JSON.stringify(object));
  return { ...content, digest: hash.digest("hex"), changedMs };
}

async function readEntryType(path: string): ReturnType<FileTree["typeOf"]> {
  const stats = await lstat(path).catch(ignoreMissing);
  if (stats === undefined) return undefined;
  if (stats.isSymbolicLink()) return "link";
  if (stats.isDirectory()) return "folder";
  return stats.isFile() ? "file" : "other";
}
