/** Finds the manifests in a commit or a folder. Links are followed only within that tree. */

import { posix } from "node:path";
import { isManifestName } from "#api/rules/manifests/manifest-object.ts";
import type { ManifestFile } from "#api-machinery/manifests/objects-of-file.ts";
import { SourceError } from "../leader/ports.ts";

export type EntryType = "file" | "folder" | "link" | "submodule" | "other";

/** Read access to a commit or folder. Paths are relative to the root ("."), and contain no symbolic links. */
export interface FileTree {
  /** The root's name in messages, such as "the repository". */
  readonly name: string;
  /** Returns the entry's type, or undefined if the path does not exist. */
  typeOf(path: string): Promise<EntryType | undefined>;
  namesIn(folder: string): Promise<readonly string[]>;
  targetOf(link: string): Promise<string>;
  sizesOf(files: readonly string[]): Promise<readonly number[]>;
  /** Throws `SourceError` for files that are too large. */
  read(files: readonly string[]): Promise<ManifestFile[]>;
}

/** A method call on a `FileTree` as plain data, so that it can be sent to another process. */
export type TreeCall =
  | { readonly method: "typeOf" | "namesIn" | "targetOf"; readonly path: string }
  | { readonly method: "sizesOf" | "read"; readonly paths: readonly string[] };

export function callTree(tree: FileTree, call: TreeCall): Promise<unknown> {
  return "path" in call ? tree[call.method](call.path) : tree[call.method](call.paths);
}

/** Creates a proxy `FileTree` that passes each call to `answer`, which must return the same as `callTree`. */
export function createTreeProxy(name: string, answer: (call: TreeCall) => Promise<unknown>): FileTree {
  const ask = <Result>(call: TreeCall) => answer(call) as Promise<Result>;
  return {
    name,
    typeOf: (path) => ask({ method: "typeOf", path }),
    namesIn: (path) => ask({ method: "namesIn", path }),
    targetOf: (path) => ask({ method: "targetOf", path }),
    sizesOf: (paths) => ask({ method: "sizesOf", paths }),
    read: (paths) => ask({ method: "read", paths }),
  };
}

export const limits = {
  fileBytes: 1_000_000,
  manifestBytes: 4_000_000,
  objects: 500,
  /** Each object has the same limits as an API request, measured after YAML aliases and variables are expanded. */
  objectValues: 32_000,
  objectBytes: 3 * 2 ** 20,
  allObjectsBytes: 16_000_000,
  entries: 5_000,
  downloadBytes: 16_000_000,
} as const;

const linksMax = 20;

export const excludeAdvice = "To ignore it, and prune any objects that it had, add it to spec.exclude";

export function isKustomizationName(name: string): boolean {
  return /^kustomization\.ya?ml$/i.test(name) || name === "Kustomization";
}

/**
 * The real paths of the manifests and kustomizations in `folder` and below, in order. Hidden names are skipped.
 * `isExcluded` gets paths relative to `folder`. Throws `SourceError`.
 */
export async function findManifestPaths(
  tree: FileTree,
  folder: string,
  isExcluded: (path: string) => boolean,
): Promise<string[]> {
  const found: string[] = [];
  const seen = new Set<string>();
  let entries = 0;
  const visit = async (shown: string, below: string, { path, type }: Resolved): Promise<void> => {
    if (type === "submodule")
      throw invalidManifestError(
        `${shown} is a submodule, which is not fetched: give it a source of its own. ${excludeAdvice}`,
      );
    const isWanted = type === "folder" || isManifestName(shown) || isKustomizationName(posix.basename(shown));
    if (!isWanted || seen.has(path)) return;
    seen.add(path);
    if (type === "other") throw invalidManifestError(`${shown} is not a regular file: remove it`);
    if (type === "file") found.push(path);
    for (const name of type === "folder" ? (await tree.namesIn(path)).toSorted() : []) {
      if (name.startsWith(".") || isExcluded(posix.join(below, name))) continue;
      if (++entries > limits.entries) throw tooLargeError(`there are more than ${limits.entries} files in ${folder}`);
      const inner = posix.join(path, name);
      const resolved = await resolveInTree(tree, path, name);
      if (resolved === undefined)
        throw invalidManifestError(
          `the link ${inner} leads nowhere: create its target, or remove the link. ${excludeAdvice}`,
        );
      await visit(inner, posix.join(below, name), resolved);
    }
  };
  const start = await resolveInTree(tree, ".", folder);
  if (start?.type !== "folder")
    throw new SourceError("Empty", `${tree.name} has no folder ${folder}: restore it, or correct the source's path`);
  await visit(folder, ".", start);
  return found;
}

export interface Resolved {
  readonly path: string;
  readonly type: Exclude<EntryType, "link">;
}

/** Follows `relative` from a folder, one name at a time as the kernel does. Undefined if nothing is there. */
export async function resolveInTree(tree: FileTree, from: string, relative: string): Promise<Resolved | undefined> {
  const names = relative.split("/");
  let current: Resolved = { path: from, type: "folder" };
  let link = "";
  const outsideTreeError = () =>
    invalidManifestError(`the link ${link} leads outside ${tree.name}: replace it by the files themselves`);
  for (let links = 0, name = names.shift(); name !== undefined; name = names.shift()) {
    if (name === "" || name === ".") continue;
    const path = posix.join(current.path, name);
    if (path === "..") throw outsideTreeError();
    const type: EntryType | undefined = current.type === "folder" ? await tree.typeOf(path) : undefined;
    if (type === undefined) return undefined;
    if (type !== "link") {
      current = { path, type };
      continue;
    }
    link ||= path;
    if (++links > linksMax) throw invalidManifestError(`the link ${link} leads in a circle: remove it`);
    const target = await tree.targetOf(path);
    if (target.startsWith("/")) throw outsideTreeError();
    names.unshift(...target.split("/"));
  }
  return current;
}

/** Throws `SourceError` for files that are too large, before they are read. */
export function checkFileSizes(files: readonly { readonly path: string; readonly size: number }[]): void {
  const large = files.find(({ size }) => size > limits.fileBytes);
  if (large !== undefined)
    throw new SourceError("TooLarge", `${large.path} is larger than 1 MB: split the file. ${excludeAdvice}`);
  if (files.reduce((sum, { size }) => sum + size, 0) > limits.manifestBytes)
    throw tooLargeError("the manifests are larger than 4 MB");
}

export function tooLargeError(what: string): SourceError {
  return new SourceError(
    "TooLarge",
    `${what}: name a narrower folder, exclude files, or divide it among several sources`,
  );
}

function invalidManifestError(message: string): SourceError {
  return new SourceError("InvalidManifest", message);
}
