/** Reaches the entries of a directory tree one name at a time, by descriptors, and never through a symbolic link. */
import { constants } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { descriptorPath, pathOnly } from "#agent/volumes/held-path.ts";
import { hasErrorCode, ignoreMissingPath } from "#lib/errors.ts";

export interface Location {
  readonly parent: FileHandle;
  /** The entry's path, for calls that do not follow a final link. Valid until the tree enters another directory. */
  readonly at: Buffer;
}

/** Opens paths in a tree without following links. Keeps the last parents open, because sorted paths share them. */
export class OpenTree implements AsyncDisposable {
  readonly #root: FileHandle;
  readonly #levels: { readonly name: string; readonly directory: FileHandle }[] = [];

  /** Disposing of the tree does not close `root`. */
  constructor(root: FileHandle) {
    this.#root = root;
  }

  /** Opens the path's parents. Returns undefined if one is not a directory, unless `makeDirectory` creates it. */
  async locate(path: string, makeDirectory?: (at: Buffer) => Promise<void>): Promise<Location | undefined> {
    const names = path.split("/");
    names.pop();
    const firstOther = this.#levels.findIndex(({ name }, level) => name !== names[level]);
    if (firstOther >= 0) await this.#closeFrom(firstOther);
    for (const name of names.slice(this.#levels.length)) {
      const { at } = this.#locateInOpenDirectory(name);
      let directory = await openDirectory(at);
      if (directory === undefined && makeDirectory !== undefined) {
        await makeDirectory(at);
        directory = await openDirectory(at);
      }
      if (directory === undefined) return undefined;
      this.#levels.push({ name, directory });
    }
    return this.#locateInOpenDirectory(path);
  }

  /** Opens an entry without following a link or activating a device or FIFO. Returns undefined if it is missing. */
  async open(path: string): Promise<FileHandle | undefined> {
    const location = await this.locate(path);
    return location && openEntry(location.at);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#closeFrom(0);
  }

  #locateInOpenDirectory(path: string): Location {
    const parent = this.#levels.at(-1)?.directory ?? this.#root;
    return { parent, at: pathInOpenDirectory(parent, path) };
  }

  async #closeFrom(level: number): Promise<void> {
    for (const { directory } of this.#levels.splice(level)) await directory.close();
  }
}

/** Builds a path to the last component of `path` through the descriptor of its open parent directory. */
export function pathInOpenDirectory(parent: FileHandle, path: string): Buffer {
  return Buffer.from(`${descriptorPath(parent)}/${path.slice(path.lastIndexOf("/") + 1) || "."}`, "latin1");
}

export function openEntry(at: Buffer | string): Promise<FileHandle | undefined> {
  return open(at, pathOnly | constants.O_NOFOLLOW).catch(ignoreMissingPath);
}

export function openDirectory(at: Buffer | string): Promise<FileHandle | undefined> {
  return open(at, pathOnly | constants.O_NOFOLLOW | constants.O_DIRECTORY).catch(ignoreMissingPath);
}

/** Opens without updating the access time. Only root and the file's owner may do that. */
export function openToRead(path: string): Promise<FileHandle> {
  return open(path, constants.O_RDONLY | constants.O_NOATIME).catch((thrown: unknown) => {
    if (!hasErrorCode(thrown, "EPERM")) throw thrown;
    return open(path, constants.O_RDONLY);
  });
}
