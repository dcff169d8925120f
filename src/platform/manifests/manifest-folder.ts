/** A folder with manifests of static pods. */
import { readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import type { Manifest, ManifestSource } from "#agent/ports/manifests.ts";
import { hasErrorCode, messageOf } from "#lib/errors.ts";

const intervalMs = 5_000;
const bytesMax = 1024 * 1024;
/** Files that editors and copying programs keep beside the real one. */
const temporary = /^[.#]|~$|^4913$|\.(swp|swo|swx|tmp|temp|bak|orig|old|part|partial|crdownload|dpkg-\w+)$/i;

interface Read {
  /** The file's inode, size and times, which change whenever the file does. */
  readonly version: string;
  readonly manifest: Manifest;
}

/**
 * Reads manifests from a folder, skipping subfolders. Unchanged files are not read again, to spare the disk. With
 * `isOptional`, a missing folder counts as empty.
 */
export function manifestFolder(folder: string, isOptional = false): ManifestSource {
  let known: ReadonlyMap<string, Read> = new Map();
  return {
    type: "file",
    place: folder,
    intervalMs,
    async read() {
      const next = new Map<string, Read>();
      for (const name of (await listManifestNames(folder, isOptional)).sort()) {
        const read = await readFileIfChanged(join(folder, name), name, known.get(name));
        if (read !== undefined) next.set(name, read);
      }
      known = next;
      return Array.from(next.values(), ({ manifest }) => manifest);
    },
  };
}

async function listManifestNames(folder: string, isOptional: boolean): Promise<string[]> {
  try {
    return (await readdir(folder)).filter((name) => !temporary.test(name));
  } catch (cause) {
    if (isOptional && hasErrorCode(cause, "ENOENT")) return [];
    throw new Error(`the folder cannot be read (${messageOf(cause)})`, { cause });
  }
}

/** Reads a manifest unless it is unchanged. Undefined for a folder, or a file that was removed meanwhile. */
async function readFileIfChanged(path: string, name: string, known: Read | undefined): Promise<Read | undefined> {
  const stats = await stat(path, { bigint: true }).catch(() => undefined);
  if (stats === undefined || stats.isDirectory()) return undefined;
  const version = [stats.ino, stats.size, stats.mtimeNs, stats.ctimeNs].join(" ");
  if (known?.version === version) return known;
  if (!stats.isFile()) return { version, manifest: { name, problem: "it is not a file" } };
  if (!/\.(ya?ml|json)$/i.test(name))
    return { version, manifest: { name, problem: "its name does not end in .yaml, .yml or .json: rename the file" } };
  if (stats.size > bytesMax) return { version, manifest: { name, problem: "it is larger than 1 MB" } };
  try {
    // Imported on demand, because few boards have static pods.
    const { readManifest } = await import("./manifest-documents.ts");
    return { version, manifest: readManifest(name, await readFile(path)) };
  } catch (cause) {
    return { version: "", manifest: { name, problem: `it cannot be read (${messageOf(cause)})` } };
  }
}
