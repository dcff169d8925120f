/** File operations for copies: stores the board's records of them, and renames or trashes whole directories. */
import { readdir, readFile, rename, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { pathExists } from "#agent/volumes/path-exists.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import type { StandbyVolumeState } from "../../board/claims-of-standbys.ts";
import { type CopyFiles, getCompletedPromotion, momentsSchema, volumeRecordSchema } from "../../board/copies/ports.ts";
import type { VolumeDirectories } from "../../board/volume-directories.ts";

const suffix = ".json";
/** The file that records which copies are from the same moment. With `.json`, it would look like a volume's record. */
const momentsName = "moments";

export interface CopyFilesOptions {
  /** The directory of the volumes' records: `<data directory>/copies`. */
  readonly recordsDirectory: string;
  readonly directories: VolumeDirectories;
}

export function createCopyFiles({ recordsDirectory, directories }: CopyFilesOptions): CopyFiles {
  const writeJson = async (name: string, value: unknown) => {
    const path = join(recordsDirectory, name);
    if (value === undefined) return (await pathExists(path)) ? unlink(path) : undefined;
    if (await makeDirectories(recordsDirectory, 0o700)) await syncDirectory(dirname(recordsDirectory));
    await writeDurably(path, JSON.stringify(value));
  };
  return {
    readRecords: () => readRecords(recordsDirectory),
    writeRecord: (volume, record) => writeJson(volume + suffix, record),
    async readMoments() {
      const text = await readFile(join(recordsDirectory, momentsName), "utf8").catch(() => "");
      return momentsSchema.safeParse(parseJsonOrUndefined(text)).data ?? [];
    },
    writeMoments: (moments) => writeJson(momentsName, moments.length === 0 ? undefined : moments),
    requireDisk: (directory) => directories.disks.requireMounted(dirname(directory)),
    isThere: pathExists,
    async rename(from, to) {
      await rename(from, to);
      await syncDirectory(dirname(to));
    },
    giveUp: (path, reason) => directories.moveToTrash(path, reason),
  };
}

/** Lists the volumes that this board has promoted as a standby. */
export async function readCompletedPromotions(recordsDirectory: string): Promise<readonly StandbyVolumeState[]> {
  return [...(await readRecords(recordsDirectory))].flatMap(([volume, record]) => {
    const promoted = getCompletedPromotion(record);
    return promoted === undefined ? [] : [{ volume, promoted }];
  });
}

async function readRecords(recordsDirectory: string): ReturnType<CopyFiles["readRecords"]> {
  const names = (await pathExists(recordsDirectory)) ? await readdir(recordsDirectory) : [];
  const read = async (name: string) => {
    const text = await readFile(join(recordsDirectory, name), "utf8").catch(() => "");
    return [name.slice(0, -suffix.length), volumeRecordSchema.safeParse(parseJsonOrUndefined(text)).data] as const;
  };
  return new Map(await Promise.all(names.filter((name) => name.endsWith(suffix)).map(read)));
}
