/** The disks of the demo's boards: plain folders below one directory. Every other path is refused, and no program runs. */
import { rm } from "node:fs/promises";
import { isAbsolute, relative, sep } from "node:path";
import type { Archiver, Mounts } from "#agent/ports/files.ts";
import type { DiskSpace, DiskUse } from "#agent/ports/machine.ts";
import { syncDirectory, writeDurably } from "#platform/host/write-durably.ts";
import { cardBytes, systemBytes } from "../board/simulated-machine.ts";
import { explainLimit } from "../contract/explain-limit.ts";

export type ConfinedSystem = ReturnType<typeof confineSystem>;

/** The use of every directory. */
const use: DiskUse = { bytes: 12 * 1024 ** 2, inodes: 10 };

export function confineSystem(root: string) {
  const requireInside = async (path: string): Promise<void> => {
    const below = relative(root, path);
    if (isAbsolute(below) || below.split(sep)[0] === "..") throw new Error(explainLimit(`use the path ${path}`));
  };
  const space = async (path: string): Promise<DiskSpace> => {
    await requireInside(path);
    return { sizeBytes: cardBytes, freeBytes: cardBytes - systemBytes };
  };
  return {
    calls: {
      async writeDurably(path: string, text: string): Promise<void> {
        await requireInside(path);
        await writeDurably(path, text);
      },
      async removeTree(path: string): Promise<void> {
        await requireInside(path);
        await rm(path, { recursive: true, force: true });
      },
      syncDirectory,
      requireAnswer: requireInside,
      space,
      bytesIn: async () => use.bytes,
      filesOfCopy: async () => undefined,
    },
    mounts: refuseMounts(requireInside),
    archiver,
    diskSpace: space,
    directoryUse: async () => use,
    openCopier: async () => refuseCopy(),
  };
}

function refuseCopy(): never {
  throw new Error(explainLimit("copy data"));
}

const archiver: Archiver = { sizeOf: async () => use.bytes, pack: refuseCopy, unpack: async () => refuseCopy() };

function refuseMounts(requireAnswer: Mounts["requireAnswer"]): Mounts {
  const refuse = () => Promise.reject(new Error(explainLimit("mount a file system")));
  return {
    requireAnswer,
    mountMemory: refuse,
    mountNfs: refuse,
    mountDevice: refuse,
    mountWithOptions: refuse,
    mountOpened: refuse,
    mountBelow: async () => undefined,
    unmountBelow: async () => {},
  };
}
