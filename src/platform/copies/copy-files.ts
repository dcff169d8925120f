/** The board's records of its copies, and the directories of volumes as a whole. */
import { readdir, readFile, rename, rm, stat } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Mounts } from "../../agent/ports.ts";
import { makeDirectories } from "../../agent/volumes/make-path.ts";
import { type CopyFiles, volumeRecordSchema } from "../../copies/board/ports.ts";
import { hasErrorCode } from "../../lib/errors.ts";
import { jsonOf } from "../../lib/json-of.ts";
import { syncDirectory, writeDurably } from "../host/write-durably.ts";

const suffix = ".json";

export interface CopyFilesOptions {
  /** `<data directory>/copies`. */
  readonly recordsDirectory: string;
  /** `<data directory>/volumes` */
  readonly volumesDirectory: string;
  readonly mounts: Pick<Mounts, "requireAnswer">;
}

export function copyFiles({ recordsDirectory, volumesDirectory, mounts }: CopyFilesOptions): CopyFiles {
  const durableRename = async (from: string, to: string) => {
    await rename(from, to);
    await syncDirectory(dirname(to));
  };
  return {
    async readRecords() {
      const names = (await isThere(recordsDirectory)) ? await readdir(recordsDirectory) : [];
      const read = async (name: string) => {
        const text = await readFile(join(recordsDirectory, name), "utf8").catch(() => "");
        return [name.slice(0, -suffix.length), volumeRecordSchema.safeParse(jsonOf(text)).data] as const;
      };
      return new Map(await Promise.all(names.filter((name) => name.endsWith(suffix)).map(read)));
    },
    async writeRecord(volume, record) {
      const path = join(recordsDirectory, volume + suffix);
      if (record === undefined) return rm(path, { force: true });
      if (await makeDirectories(recordsDirectory, 0o700)) await syncDirectory(dirname(recordsDirectory));
      await writeDurably(path, JSON.stringify(record));
    },
    async requireDisk(directory) {
      const disk = dirname(directory);
      if (disk === volumesDirectory) {
        if (await makeDirectories(disk, 0o700)) await syncDirectory(dirname(disk));
        return;
      }
      await mounts.requireAnswer(disk);
      if (!(await isThere(disk)))
        throw new Error(`${disk} does not exist: mount the disk, or create the directory on it`);
    },
    isThere,
    rename: durableRename,
    async remove(path) {
      const removed = `${path}.removed`;
      await rm(removed, { recursive: true, force: true });
      if (!(await isThere(path))) return;
      await durableRename(path, removed);
      await rm(removed, { recursive: true, force: true });
    },
  };
}

/** A disk that cannot be read is an error, and never a reason to think that data is gone. */
async function isThere(path: string): Promise<boolean> {
  try {
    await stat(path);
    return true;
  } catch (thrown) {
    if (hasErrorCode(thrown, "ENOENT")) return false;
    throw thrown;
  }
}
