/** An upload on its way. It lies beside the claim's directory, where no pod, copy or backup sees half of it. */
import { randomBytes } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { incomingPrefix } from "../../contract/directory-names.ts";

const prefix = `${incomingPrefix}file-`;
/** Tells this process's uploads from those that a power cut has left. */
const ownPrefix = `${prefix}${randomBytes(4).toString("hex")}-`;

export class IncomingFile implements AsyncDisposable {
  readonly path: string;
  readonly file: FileHandle;

  private constructor(path: string, file: FileHandle) {
    this.path = path;
    this.file = file;
  }

  static async create(disk: string): Promise<IncomingFile> {
    // The board's start clears only its own disk.
    for (const name of await listDirectory(disk))
      if (name.startsWith(prefix) && !name.startsWith(ownPrefix)) await unlink(join(disk, name)).catch(ignoreMissing);
    const path = join(disk, ownPrefix + randomBytes(8).toString("hex"));
    return new IncomingFile(path, await open(path, "wx", 0o600));
  }

  /** Removes the file, unless it was renamed into the claim. */
  async [Symbol.asyncDispose](): Promise<void> {
    await unlink(this.path)
      .catch(ignoreMissing)
      .finally(() => this.file.close());
  }
}
