/** Reads the manifests of a folder on this board. */

import { createHash, type Hash, hash as hashOf } from "node:crypto";
import { constants } from "node:fs";
import { lstat, readdir, readFile, readlink, realpath } from "node:fs/promises";
import { isAbsolute, join, relative } from "node:path";
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import { ignoreMissing, messageOf } from "#lib/errors.ts";
import { SourceError } from "../leader/ports.ts";
import { callTree, checkFileSizes, createTreeProxy, type FileTree, type TreeCall } from "./manifest-tree.ts";
import type { SourceContent } from "./source-content.ts";

export interface FolderContent {
  /** The parsed objects, or the error that parsing the files gave. */
  readonly parsed: SourceContent | SourceError;
  /** A digest of the files' names and contents. */
  readonly digest: string;
  /** The time of the last change to a manifest or a folder. */
  readonly changedMs: number;
  /** The parser's calls to the tree, each with a digest of its answer. */
  readonly calls: readonly (readonly [call: TreeCall, answer: string])[];
}

export interface FolderRequest {
  readonly folder: string;
  readonly board: string;
  readonly parse: (tree: FileTree) => Promise<SourceContent | SourceError>;
  /** The previous result. It is reused without parsing if the files that it read are unchanged. */
  readonly earlier: FolderContent | undefined;
}

/** Reads the manifests and Compose projects in a folder of this board. Throws `SourceError`. */
export async function readFolder({ folder, board, parse, earlier }: FolderRequest): Promise<FolderContent> {
  try {
    const root = await realpath(folder);
    if (!(await lstat(root)).isDirectory()) throw new Error("it is not a folder");
    const open = () => openFolder(root, `the folder ${folder}`);
    return (earlier && (await reuseIfUnchanged(open(), earlier))) ?? (await parseFolder(open(), parse));
  } catch (thrown) {
    if (thrown instanceof SourceError) throw thrown;
    throw new SourceError(
      "NotFound",
      `the leader ${board} cannot read ${folder} (${messageOf(thrown)}): put the folder on every voter`,
    );
  }
}

interface OpenFolder {
  readonly tree: FileTree;
  /** A running hash over the name and content of every file that was read. */
  readonly hash: Hash;
  /** Returns the latest change time of all files and folders that were read. */
  changedMs(): number;
}

/** Returns the previous result if the files that it read are unchanged, and otherwise undefined. */
async function reuseIfUnchanged(folder: OpenFolder, earlier: FolderContent): Promise<FolderContent | undefined> {
  for (const [call, answer] of earlier.calls)
    if ((await digestOfAnswer(callTree(folder.tree, call))) !== answer) return undefined;
  return { ...earlier, changedMs: folder.changedMs() };
}

async function parseFolder(
  { tree, hash, changedMs }: OpenFolder,
  parse: FolderRequest["parse"],
): Promise<FolderContent> {
  const calls: [TreeCall, string][] = [];
  const parsed = await parse(
    createTreeProxy(tree.name, async (call) => {
      const answer = callTree(tree, call);
      calls.push([call, await digestOfAnswer(answer)]);
      return answer;
    }),
  );
  if (parsed instanceof SourceError) hash.update(parsed.message);
  // Compose projects also depend on their variables, and on which files exist.
  else for (const { inputs } of parsed.projects ?? []) hash.update(inputs.files).update(inputs.variables);
  return { parsed, digest: hash.digest("hex"), changedMs: changedMs(), calls };
}

/** Hashes the result of a file tree call, or its error message if the call fails. */
async function digestOfAnswer(answer: Promise<unknown>): Promise<string> {
  // Not V8's `serialize`: its bytes for equal numbers and arrays differ with how the engine happens to hold them.
  const text = JSON.stringify([await answer.catch(messageOf)], (_key, value: unknown) =>
    isFile(value) ? [value.path, hashOf("sha256", value.bytes)] : value,
  );
  return hashOf("sha256", text, "base64");
}

function isFile(value: unknown): value is ManifestFile {
  return typeof value === "object" && value !== null && "bytes" in value;
}

/** Opens the folder at the real path `root`. `name` is its name in messages. */
export function openFolder(root: string, name: string): OpenFolder {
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
  return { tree, hash, changedMs: () => changedMs };
}

async function readEntryType(path: string): ReturnType<FileTree["typeOf"]> {
  const stats = await lstat(path).catch(ignoreMissing);
  if (stats === undefined) return undefined;
  if (stats.isSymbolicLink()) return "link";
  if (stats.isDirectory()) return "folder";
  return stats.isFile() ? "file" : "other";
}
