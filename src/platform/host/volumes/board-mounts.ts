/** Mounts for pods, made with mount(8); needs root. */
import { fstat as fstatCallback } from "node:fs";
import { lstat, mkdir, readFile, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import type { Mounts } from "#agent/ports/files.ts";
import { ignoreCodes, ignoreMissing, OperationalError } from "#lib/errors.ts";
import { runInShell } from "../command-shell.ts";
import { CommandError, runCommand } from "../run-command.ts";
import { ensureFileSystem } from "./ensure-file-system.ts";
import { isBelow, isRemoteOrFuse, mountsBelow, parseMountTable } from "./mount-table.ts";
import { hasNfsClient, nfsFailure, nfsSource } from "./nfs-share.ts";

const fstat = promisify(fstatCallback);

export const boardMounts: Mounts = {
  async mountMemory(directory, { sizeBytes, mode, options = [] }) {
    // Compare device numbers: both directories are the agent's, so `stat` cannot hang. Reading the mount table is
    // slower, since it grows with each container.
    const [around, own] = await Promise.all([stat(dirname(directory)), stat(directory)]);
    if (own.dev !== around.dev) return;
    const size = sizeBytes === undefined ? "" : `,size=${sizeBytes}`;
    const all = [`mode=${mode},nosuid,nodev${size}`, ...options];
    await runInShell(["mount", "-t", "tmpfs", "-o", all.join(","), "tmpfs", directory]);
  },

  async requireAnswer(path) {
    if (!(await mountTable()).some(isRemoteOrFuse)) return;
    try {
      await runCommand(["stat", "--file-system", path]);
    } catch (cause) {
      // Only a timeout matters here. The caller detects other problems with the path.
      if (!(cause instanceof CommandError)) throw cause;
      if (!cause.isKilled) return;
      throw new OperationalError(
        `the file system of ${path} does not answer; check that its server runs and is reachable`,
        { cause },
      );
    }
  },

  async mountNfs(path, share) {
    const place = await resolveMountPoint(path);
    const source = nfsSource(share);
    try {
      // If the NFS server does not answer, every call on the mount blocks a thread of this process forever. So only
      // child processes, which can be killed, access it.
      if (await isMounted(place)) await runCommand(["stat", "--file-system", place]);
      else {
        await makeDirectory(place);
        await runCommand(["mount.nfs", source, place, ...toOptionArguments(["retry=0", ...share.options])]);
      }
    } catch (cause) {
      if (!(cause instanceof CommandError)) throw cause;
      throw nfsFailure(source, cause, await kernelHasNfs());
    }
  },

  async mountDevice(device, path, { type, options }) {
    const place = await resolveMountPoint(path);
    if (await isMounted(place)) return;
    await ensureFileSystem(device, type ?? "ext4");
    await makeDirectory(place);
    const ofType = type === undefined ? [] : ["-t", type];
    await runMount([...ofType, ...(options.length > 0 ? toOptionArguments(options) : []), device, place]);
  },

  async mountWithOptions(directory, path, options) {
    const place = await resolveMountPoint(path);
    if (await isMounted(place)) return;
    await makeDirectory(place);
    await runMount(["--bind", "--make-private", directory, place]);
    try {
      // The kernel ignores the options of a first bind mount.
      await runMount(toOptionArguments(["remount", "bind", ...options]).concat(place));
    } catch (thrown) {
      await runCommand(["umount", "--lazy", place]);
      throw thrown;
    }
  },

  async mountOpened(descriptor, place) {
    // Mount the open file behind this link. Without `--no-canonicalize`, mount(8) would resolve the link to a path and
    // look that up again. The mount is private, so that later mounts in the volume do not appear here, and unmounting
    // here does not affect the volume.
    const source = `/proc/${process.pid}/fd/${descriptor}`;
    await runMount(["--no-canonicalize", "--bind", "--make-private", source, place]);
    const [opened, shown] = await Promise.all([fstat(descriptor, { bigint: true }), lstat(place, { bigint: true })]);
    if (opened.dev === shown.dev && opened.ino === shown.ino) return;
    await runCommand(["umount", "--lazy", place]);
    throw new OperationalError(`mount(8) did not mount the opened directory: install mount from util-linux`);
  },

  async mountBelow(directory) {
    const [innermost] = mountsBelow(directory, await mountTable());
    return innermost?.path;
  },

  async unmountBelow(directory, spared = []) {
    const root = await realpath(directory).catch(ignoreMissing);
    if (root === undefined) return;
    const isSpared = (path: string) => spared.some((name) => `${path}/`.startsWith(`${root}/${name}/`));
    const listMounts = async () => mountsBelow(root, await mountTable()).filter(({ path }) => !isSpared(path));
    const below = await listMounts();
    for (const { path, isShared } of below) {
      // Make a shared mount private first, or unmounting inside it would also unmount at its origin.
      const isHolder = isShared && below.some((other) => isBelow(other.path, path));
      if (isHolder) await runCommand(["mount", "--make-private", path]);
    }
    let failure: unknown;
    for (const { path } of below) {
      // Unmounts lazily, as a stopping container may have files open. The other options keep umount from accessing the
      // mount point, because a dead NFS server never answers.
      await runCommand(["umount", "--lazy", "--internal-only", "--no-canonicalize", path]).catch((thrown: unknown) => {
        failure ??= thrown;
      });
    }
    const left = await listMounts();
    if (left[0] === undefined) return;
    // A removed mount may have hidden other mounts, which are reachable only now.
    if (left.length < below.length) return boardMounts.unmountBelow(root, spared);
    throw new OperationalError(`${left[0].path} is still mounted: unmount it`, { cause: failure });
  },
};

/** Checks for NFS support. Loads the module if needed, because a mount that fails early has not loaded it. */
async function kernelHasNfs(): Promise<boolean> {
  const isLoaded = async () => hasNfsClient(await readFile("/proc/filesystems", "utf8"));
  if (await isLoaded()) return true;
  await runCommand(["modprobe", "nfs"]).catch(() => {});
  return isLoaded();
}

/** Runs mount(8). On failure, throws with the first line of its error message. */
async function runMount(args: readonly string[]): Promise<void> {
  try {
    await runCommand(["mount", ...args]);
  } catch (cause) {
    if (!(cause instanceof CommandError)) throw cause;
    const [said = ""] = cause.stderr.trim().split("\n");
    throw new OperationalError(
      `${said.replace(/\.$/, "")}; to mount, bramble needs root and mount(8) from util-linux`,
      {
        cause,
      },
    );
  }
}

/** The real path of a mount point whose directory exists. Does not touch the mount point itself. */
async function resolveMountPoint(path: string): Promise<string> {
  return join(await realpath(dirname(path)), basename(path));
}

async function makeDirectory(path: string): Promise<void> {
  await mkdir(path, { mode: 0o755 }).catch(ignoreCodes("EEXIST"));
}

async function isMounted(place: string): Promise<boolean> {
  return (await mountTable()).some(({ path }) => path === place);
}

function toOptionArguments(options: readonly string[]): string[] {
  return ["-o", options.join(",")];
}

async function mountTable() {
  return parseMountTable(await readFile("/proc/self/mountinfo", "utf8"));
}
