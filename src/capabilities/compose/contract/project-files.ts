/** The files of a project, as the command line, the dashboard and a ManifestSource each provide them. */
import { isWithin } from "#lib/is-within.ts";

export interface PathAccess {
  /** The permission bits, such as `0o644`. */
  readonly mode: number;
  /** `UID:GID`; undefined on a system whose users do not exist on Linux. */
  readonly owner?: string | undefined;
}

interface PathStat {
  readonly type: "file" | "folder" | "other";
  readonly size: number;
  /** Undefined for files from git, Windows or a browser. */
  readonly access?: PathAccess | undefined;
}

/** Read access to files. Paths are absolute and normalized, with `/`. Methods throw if a path may not be read. */
export interface ProjectFiles {
  /** Returns undefined if the path does not exist. The type `other` is a socket, a device or a pipe. */
  stat(path: string): PathStat | undefined;
  read(path: string): Uint8Array;
  list(path: string): readonly string[];
}

/** Files that are in memory, by their absolute paths. */
export function filesInMemory(files: ReadonlyMap<string, Uint8Array>): ProjectFiles {
  const list = (folder: string) => {
    const prefix = folder === "/" ? folder : `${folder}/`;
    const below = [...files.keys()].filter((path) => path.startsWith(prefix));
    return [...new Set(below.map((path) => path.slice(prefix.length).split("/", 1).join()))];
  };
  return {
    list,
    read: (path) => files.get(path) ?? new Uint8Array(),
    stat(path) {
      const size = files.get(path)?.length;
      if (size !== undefined) return { type: "file", size };
      return list(path).length > 0 ? { type: "folder", size: 0 } : undefined;
    },
  };
}

export function resolvePath(folder: string, path: string): string {
  const names: string[] = [];
  for (const name of (path.startsWith("/") ? path : `${folder}/${path}`).split("/")) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(name);
  }
  return `/${names.join("/")}`;
}

export function parentFolder(path: string): string {
  return resolvePath(path, "..");
}

export function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

/** Returns `path` relative to `folder`, such as `data/db`, `../shared` or `.`. */
export function relativePath(folder: string, path: string): string {
  if (isWithin(path, folder)) return path.slice(folder.length).replace(/^\//, "") || ".";
  return `../${relativePath(parentFolder(folder), path)}`.replace(/\/\.$/, "");
}
