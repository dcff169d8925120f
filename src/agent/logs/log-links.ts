/** `/var/log/pods` and `/var/log/containers`: links to the engine's logs, with the names that a kubelet gives them. */
import { lstat, readdir, readlink, rm, rmdir, stat, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { asideSuffix, engineIdOf } from "../ports/runtime.ts";
import { makeDirectories } from "../volumes/make-path.ts";
import type { LoggedContainer } from "./logged-container.ts";

export const systemLogDirectory = "/var/log";

const nameLengthMax = 255;

/** Creates the links to a container's log below `root` (`/var/log`). Writes nothing if they exist. */
export async function linkLog(root: string, container: LoggedContainer): Promise<void> {
  // A collector has read a log that is aside under its former name.
  if (container.logFile === undefined || container.logFile.endsWith(asideSuffix)) return;
  const [ofPod, ofContainer] = logLinkPaths(root, container);
  await ensureLink(container.logFile, ofPod);
  await ensureLink(ofPod, ofContainer);
}

export async function unlinkLog(root: string, container: LoggedContainer): Promise<void> {
  const [ofPod, ofContainer] = logLinkPaths(root, container);
  await rm(ofContainer, { force: true });
  await rm(ofPod, { force: true });
  await removeIfEmpty(dirname(ofPod), 2);
}

/** Removes links whose containers were removed while bramble did not run. */
export async function removeDeadLinks(root: string): Promise<void> {
  for (const folder of ["pods", "containers"]) {
    const entries = await readdir(join(root, folder), { recursive: true, withFileTypes: true }).catch(() => []);
    for (const { parentPath, name } of entries.filter((entry) => entry.isSymbolicLink())) {
      const path = join(parentPath, name);
      // Checks the directory, because the file is briefly missing while the engine rotates a log.
      const needed = folder === "pods" ? dirname(await readlink(path)) : await readlink(path);
      if (await (folder === "pods" ? stat(needed) : lstat(needed)).catch(() => undefined)) continue;
      await rm(path, { force: true });
      if (folder === "pods") await removeIfEmpty(parentPath, 2);
    }
  }
}

/** Removes the directory and then its parents while they are empty, up to `levels` directories in total. */
export async function removeIfEmpty(directory: string, levels: number): Promise<void> {
  try {
    for (let path = directory, left = levels; left > 0; path = dirname(path), left -= 1) await rmdir(path);
  } catch {
    // The directory is not empty, or is already gone.
  }
}

function logLinkPaths(root: string, { namespace, pod, podUid, container, attempt, id }: LoggedContainer) {
  const podName = pod.slice(0, nameLengthMax - `${namespace}__${podUid}`.length);
  const flat = `${pod}_${namespace}_${container}-${engineIdOf(id)}`.slice(0, nameLengthMax - ".log".length);
  return [
    join(root, "pods", `${namespace}_${podName}_${podUid}`, container, `${attempt}.log`),
    join(root, "containers", `${flat}.log`),
  ] as const;
}

async function ensureLink(target: string, path: string): Promise<void> {
  if ((await readlink(path).catch(() => undefined)) === target) return;
  await makeDirectories(dirname(path));
  await rm(path, { force: true });
  await symlink(target, path);
}
