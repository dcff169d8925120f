/** Packs a local file or folder into a tar archive, and unpacks one that a container has sent. */
import { createReadStream, createWriteStream } from "node:fs";
import { copyFile, lstat, mkdir, readdir, readlink, realpath, stat } from "node:fs/promises";
import { dirname, join, posix } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import tarStream, { type Pack } from "tar-stream";
import { ignoreMissingPath } from "#lib/errors.ts";

type Warn = (line: string) => void;

const permissionBits = 0o777;

/** Packs `path` under the name `name`, and ends the archive. Symbolic links within a folder are stored as links. */
export async function packPath(archive: Pack, path: string, name: string, warn: Warn): Promise<void> {
  await addEntries(archive, await realpath(path), name, warn);
  archive.finalize();
}

async function addEntries(archive: Pack, path: string, name: string, warn: Warn): Promise<void> {
  const facts = await lstat(path);
  const header = { name, mode: facts.mode & permissionBits };
  if (facts.isFile()) await pipeline(createReadStream(path), archive.entry({ ...header, size: facts.size }));
  else if (facts.isSymbolicLink()) archive.entry({ ...header, type: "symlink", linkname: await readlink(path) });
  else if (facts.isDirectory()) {
    archive.entry({ ...header, type: "directory" });
    for (const child of await readdir(path)) await addEntries(archive, join(path, child), `${name}/${child}`, warn);
  } else warn(`${path} is skipped, because it is neither a file nor a folder`);
}

/**
 * Unpacks the archive of the file or folder `name` to `destination`. A single file goes into `destination` if that is a
 * folder. The container is not trusted: nothing is written elsewhere, and symbolic links are skipped.
 */
export async function unpackToPath(input: Readable, name: string, destination: string, warn: Warn): Promise<void> {
  const isIntoFolder = /[/\\]$/.test(destination) || (await stat(destination).catch(ignoreMissingPath))?.isDirectory();
  const archive = tarStream.extract();
  input.on("error", (error) => archive.destroy(error)).pipe(archive);
  for await (const entry of archive) {
    const { type, mode = 0o644, linkname } = entry.header;
    const steps = findStepsBelow(name, entry.header.name);
    const path = join(destination, ...(steps.length === 0 && type === "file" && isIntoFolder ? [name] : steps));
    if (type === "file") {
      await mkdir(dirname(path), { recursive: true });
      await pipeline(entry, createWriteStream(path, { mode: mode & permissionBits }));
      continue;
    }
    if (type === "directory") await mkdir(path, { recursive: true });
    else if (type === "link") await copyFile(join(destination, ...findStepsBelow(name, linkname ?? "")), path);
    else if (steps.length === 0) throw new Error(describeUncopiedRoot(name, linkname));
    else warn(`${posix.normalize(entry.header.name)} is skipped, because it is neither a file nor a folder`);
    entry.resume();
  }
}

function describeUncopiedRoot(name: string, linkname: string | null | undefined): string {
  return linkname ? `${name} is a link: copy its target, ${linkname}` : `${name} is neither a file nor a folder`;
}

/** Returns the path from the archive's root to an entry. Throws if the entry is not below that root. */
function findStepsBelow(root: string, entryName: string): readonly string[] {
  const split = (path: string) => path.split("/").filter((step) => step !== "" && step !== ".");
  const rootSteps = split(root);
  const steps = split(entryName);
  const below = steps.slice(rootSteps.length);
  const isUnsafe = (step: string) => step === ".." || (process.platform === "win32" && /[\\:]/.test(step));
  if (rootSteps.some((step, index) => steps[index] !== step) || below.some(isUnsafe))
    throw new Error(`the container has sent ${JSON.stringify(entryName)}, which is outside ${root}`);
  return below;
}
