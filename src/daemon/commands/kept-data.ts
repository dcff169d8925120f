/** Recognizes the data that `--keep-data` has left in a data directory. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { listDirectory } from "#agent/volumes/path-exists.ts";
import { dataFolders } from "../lists/data-folders.ts";

/** A folder named `volumes` is not enough, because other programs have one too. */
const ownPaths = ["volumes/.trash", "volumes/.disks.json", "copies", "bridges"];

/** Each volume has such a file beside its directory. */
const markerPrefix = ".marker-";

export async function hasKeptData(dataDir: string): Promise<boolean> {
  if (ownPaths.some((path) => existsSync(join(dataDir, path)))) return true;
  const names = await listDirectory(join(dataDir, "volumes")).catch(() => []);
  return names.some((name) => name.startsWith(markerPrefix));
}

/** Whether the directory has kept data and nothing else, so that `--data-dir` is certainly not mistyped. */
export async function hasOnlyKeptData(dataDir: string): Promise<boolean> {
  const expected = [...dataFolders, "lost+found", "native"];
  return (await hasKeptData(dataDir)) && (await listDirectory(dataDir)).every((name) => expected.includes(name));
}
