/** Mounts for pods, made with mount(8); needs root. */
import { fstat as fstatCallback } from "node:fs";
import { lstat, mkdir, readFile, realpath, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { promisify } from "node:util";
import type { Mounts } from "../../../agent/ports/files.ts";
import { ignoreCodes, ignoreMissing, OperationalError } from "../../../lib/errors.ts";
import { runInShell } from "../command-shell.ts";
import { CommandError, runCommand } from "../run-command.ts";
import { ensureFileSystem } from "./ensure-file-system.ts";
import { isBelow, isServed, mountsBelow, parseMountTable } from "./mount-table.ts";
import { hasNfsClient, nfsFailure, nfsSource } from "./nfs-share.ts";

const fstat = promisify(fstatCallback);

export const boardMounts: Mounts = {
  async mountMemory(directory, { sizeBytes, mode }) {
    // Both directories are the agent's own, so no file system can be silent. The kernel's table of mounts grows with
    // each container, and takes longer.
    const [around, own] = await Promise.all([stat(dirname(directory)), stat(directory)]);
    if (own.dev !== around.dev) return;
    const size = sizeBytes === undefined ? "" : `,size=${sizeBytes}`;
    await runInShell(["mount", "-t", "tmpfs", "-o", `mode=${mode},nosuid,nodev${size}`, "tmpfs", directory]);
  },

  async requireAnswer(path) {
    if (!(await mountTable()).some(isServed)) return;
    try {
      await runCommand(["stat", "--file-system", path]);
    } catch (cause) {
      // Whatever else is wrong with the path, the caller can find out by itself.
      if (!(cause instanceof CommandError)) throw cause;
      if (!cause.isKilled) return;
      throw new OperationalError(
        `the file system of ${path} does not answer; check that its server runs and is reachable`,
        { cause },
      );
    }
  },

  async mountNfs(path, share) {
    const place = await placeToMount(path);
    const source = nfsSource(share);
    try {
      // A file system whose server is silent holds every call on it for ever, and with it a thread of this process. So
      // only programs that can be ended touch it.
      if (await isMounted(place)) await runCommand(["stat", "--file-system", place]);
      else {
        await makeDirectory(place);
        await runCommand(["mount.nfs", source, place, ...optionsOf(["retry=0", ...share.options])]);
      }
    } catch (cause) {
      if (!(cause instanceof CommandError)) throw cause;
      throw nfsFailure(source, cause, await kernelHasNfs());
    }
  },

  async mountDevice(device, path, { type, options }) {
    const place = await placeToMount(path);
    if (await isMounted(place)) return;
    await ensureFileSystem(device, type ?? "ext4");
    await makeDirectory(place);
    const ofType = type === undefined ? [] : ["-t", type];
    await runMount([...ofType, ...(options.length > 0 ? optionsOf(options) : []), device, place]);
  },

  async mountWithOptions(directory, path, options) {
    const place = await placeToMount(path);
    if (await isMounted(place)) return;
    await makeDirectory(place);
    await runMount(["--bind", "--make-private", directory, place]);
    try {
      // The kernel ignores the options of a first bind mount.
      await runMount(optionsOf(["remount", "bind", ...options]).concat(place));
    } catch (thrown) {
      await runCommand(["umount", "--lazy", place]);
      throw thrown;
    }
  },

  async mountOpened(descriptor, place) {
    // The kernel goes by the open file behind this link. mount(8) by itself would write out the path that the link
    // shows, and look that up anew. Private: what is mounted in the volume from now on is not mounted here as well, so
    // that unmounting here unmounts nothing there.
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

  async unmountBelow(directory) {
    const root = await realpath(directory).catch(ignoreMissing);
    if (root === undefined) return;
    const below = mountsBelow(root, await mountTable());
    for (const { path, isShared } of below) {
      // What is mounted within a shared mount would be unmounted at its origin, too.
      const isHolder = isShared && below.some((other) => isBelow(other.path, path));
      if (isHolder) await runCommand(["mount", "--make-private", path]);
    }
    let failure: unknown;
    for (const { path } of below) {
      // Lazily: a container that is still ending may have files open. Neither the program nor a helper of it may look at
      // the mount point, because an NFS server that is gone never answers.
      await runCommand(["umount", "--lazy", "--internal-only", "--no-canonicalize", path]).catch((thrown: unknown) => {
        failure ??= thrown;
      });
    }
    const left = mountsBelow(root, await mountTable());
    if (left[0] === undefined) return;
    // A removed mount may have hidden other mounts, which are reachable only now.
    if (left.length < below.length) return boardMounts.unmountBelow(root);
    throw new OperationalError(`${left[0].path} is still mounted: unmount it`, { cause: failure });
  },
};

/** A mount that fails early, as for an unknown server, has not loaded the module. */
async function kernelHasNfs(): Promise<boolean> {
  const isLoaded = async () => hasNfsClient(await readFile("/proc/filesystems", "utf8"));
  if (await isLoaded()) return true;
  await runCommand(["modprobe", "nfs"]).catch(() => {});
  return isLoaded();
}

/** Rejects with the reason of mount(8). */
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
async function placeToMount(path: string): Promise<string> {
  return join(await realpath(dirname(path)), basename(path));
}

async function makeDirectory(path: string): Promise<void> {
  await mkdir(path, { mode: 0o755 }).catch(ignoreCodes("EEXIST"));
}

async function isMounted(place: string): Promise<boolean> {
  return (await mountTable()).some(({ path }) => path === place);
}

function optionsOf(options: readonly string[]): string[] {
  return ["-o", options.join(",")];
}

async function mountTable() {
  return parseMountTable(await readFile("/proc/self/mountinfo", "utf8"));
}
