import { readdir, readFile, readlink, realpath } from "node:fs/promises";
import { join } from "node:path";

/** Finds the pid of a process other than `own` that has locked the LevelDB database in `directory`. */
export async function databaseHolder(directory: string, own = process.pid): Promise<number | undefined> {
  try {
    const lock = join(await realpath(directory), "LOCK");
    const locks = await readFile("/proc/locks", "utf8");
    const holders = new Set(Array.from(locks.matchAll(/ (\d+) [\da-f]+:[\da-f]+:\d+ /g), ([, id]) => Number(id)));
    holders.delete(own);
    for (const id of holders) if (await hasFileOpen(id, lock)) return id;
  } catch {
    // The database does not exist yet, or `/proc/locks` is not readable.
  }
  return undefined;
}

async function hasFileOpen(process: number, path: string): Promise<boolean> {
  const descriptors = `/proc/${process}/fd`;
  const names = await readdir(descriptors).catch(() => []);
  const links = await Promise.all(names.map((name) => readlink(join(descriptors, name)).catch(() => "")));
  return links.includes(path);
}
