/** Lists the directories with users' data in a directory of volumes, from the disk alone. Changes nothing. */
import { join } from "node:path";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import { listTrashedOnDisk } from "../board/trash/trash.ts";
import { readValidMarker } from "../board/volume-marker.ts";
import { copyPrefix, recycledPrefix, replacedPrefix } from "../contract/directory-names.ts";
import { describeDirectory } from "../contract/directory-subject.ts";
import { directoryTitle } from "../contract/volume-report.ts";

export interface LocalDirectory {
  /** The directory's name; for one in the trash, its ID. */
  readonly key: string;
  readonly subject: string;
  /** For the directory of a volume: the last claim that it served, as `shop/data`. */
  readonly claim?: string | undefined;
}

/** Other hidden names are records, or data that is still arriving. */
const dataPrefixes = [copyPrefix, replacedPrefix, recycledPrefix];

/** Leaves out empty directories, with which nothing is lost. */
export async function listLocalDirectories(disk: string): Promise<readonly LocalDirectory[]> {
  const found: LocalDirectory[] = [];
  for (const key of (await listDirectory(disk)).sort()) {
    const prefix = dataPrefixes.find((each) => key.startsWith(each)) ?? "";
    if ((prefix === "" && key.startsWith(".")) || (await listDirectory(join(disk, key))).length === 0) continue;
    const name = key.slice(prefix.length);
    const directory = { id: key, name, origin: (await readValidMarker(join(disk, name)))?.origin };
    const subject = describeDirectory(prefix === copyPrefix ? "copy" : "volume", directory);
    found.push({ key, subject, claim: prefix === "" ? directoryTitle(directory) : undefined });
  }
  return [...found, ...(await listLocalTrash(disk))];
}

export async function listLocalTrash(disk: string): Promise<readonly LocalDirectory[]> {
  const entries = await listTrashedOnDisk(disk);
  return entries.map(({ id, note }) => ({ key: id, subject: describeDirectory("trash", { ...note, id }) }));
}
