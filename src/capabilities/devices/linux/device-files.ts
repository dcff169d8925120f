/** The device files of a Linux board. */
import { existsSync, readFileSync, statSync } from "node:fs";
import { mkdir, readdir, realpath, stat } from "node:fs/promises";
import { join, relative } from "node:path";
import { runCommand } from "#platform/host/run-command.ts";
import type { DeviceFile, DeviceFiles, PathContent } from "../board/ports.ts";
import { checkDevicePath } from "../contract/device-names.ts";
import { scanDevices } from "./scan-devices.ts";

const folderFilesMax = 256;
const folderDepthMax = 3;
/** The device numbers of `/dev/mem`, `/dev/kmem` and `/dev/port`. */
const memoryNumbers = new Set(["c 1 1", "c 1 2", "c 1 4"]);

/** Gives access to the board's device files. Only tests pass a different `root`. */
export function boardDeviceFiles(root = "/"): DeviceFiles {
  const isSettled = () => !existsSync(join(root, "run/udev/queue"));
  return {
    isSettled,
    changeMark(paths) {
      const events = tryOrUndefined(() => readFileSync(join(root, "sys/kernel/uevent_seqnum"), "latin1"));
      // Uses no modification time for a device file, because that changes whenever the device is used.
      const marks = paths.map((path) => {
        const found = tryOrUndefined(() => statSync(join(root, path), { throwIfNoEntry: false }));
        return found?.isDirectory() ? found.mtimeMs : `${found?.ino} ${found?.birthtimeMs} ${found?.rdev}`;
      });
      return [events, isSettled(), ...marks].join();
    },
    scan: () => scanDevices(root, (path) => statDeviceFile(root, path)),
    read: (path) => readDevicePath(root, path),
    async copy({ number }, directory) {
      const path = join(directory, number.replaceAll(" ", "-"));
      if (existsSync(path)) return path;
      await mkdir(directory, { recursive: true, mode: 0o700 });
      await runCommand(["mknod", "-m", "666", path, ...number.split(" ")]);
      return path;
    },
  };
}

function tryOrUndefined<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/** Describes the device file at `path`; undefined unless it is in a part of `/dev` that only root can change. */
async function statDeviceFile(root: string, path: string): Promise<DeviceFile | undefined> {
  const real = await realPath(root, path);
  if (real === undefined || checkDevicePath(real) !== undefined) return undefined;
  const found = await stat(join(root, real), { bigint: true }).catch(() => undefined);
  if (found === undefined || !(found.isCharacterDevice() || found.isBlockDevice())) return undefined;
  const { rdev, ino, birthtimeNs, gid } = found;
  const major = (rdev >> 8n) & 0xfffn;
  const minor = (rdev & 0xffn) | ((rdev >> 12n) & 0xfff00n);
  const number = `${found.isBlockDevice() ? "b" : "c"} ${major} ${minor}`;
  return { path: real, number, instance: `${ino}.${birthtimeNs}`, group: Number(gid) };
}

function realPath(root: string, path: string): Promise<string | undefined> {
  return realpath(join(root, path)).then(
    (real) => `/${relative(root, real)}`,
    () => undefined,
  );
}

async function readDevicePath(root: string, path: string): Promise<PathContent> {
  const real = await realPath(root, path);
  if (real === undefined) return { type: "missing" };
  if (checkDevicePath(real) !== undefined)
    return { type: "unusable", why: `${path} is a link to ${real}, which is not an allowed path for a device` };
  const found = await stat(join(root, real)).catch(() => undefined);
  if (found?.isDirectory() === true) return readDeviceFolder(root, real);
  const file = await statDeviceFile(root, real);
  if (file !== undefined) return { type: "file", file };
  return found === undefined || !existsSync(join(root, real))
    ? { type: "missing" }
    : { type: "unusable", why: `${path} is not a device's file` };
}

/** Lists a folder's device files, except disks and memory, which an administrator must name one by one. */
async function readDeviceFolder(root: string, folder: string): Promise<PathContent> {
  const files = new Map<string, DeviceFile>();
  let hasDisks = false;
  const walk = async (below: string, depth: number): Promise<void> => {
    const entries = await readdir(join(root, folder, below), { withFileTypes: true }).catch(() => []);
    for (const entry of entries.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      if (files.size > folderFilesMax) return;
      const name = join(below, entry.name);
      if (entry.isDirectory() && depth < folderDepthMax) await walk(name, depth + 1);
      const file = entry.isDirectory() ? undefined : await statDeviceFile(root, join(folder, name));
      if (file === undefined) continue;
      if (file.number.startsWith("b") || memoryNumbers.has(file.number)) hasDisks = true;
      else files.set(name, file);
    }
  };
  await walk("", 1);
  if (files.size > folderFilesMax)
    return { type: "unusable", why: `${folder} has more than ${folderFilesMax} devices` };
  if (files.size > 0) return { type: "folder", files };
  return hasDisks
    ? { type: "unusable", why: `${folder} has only disks, which must be named one by one` }
    : { type: "missing" };
}
