/** Tells the paths of a board that can hold an application's data from those of the system. */
import { isWithin } from "#lib/is-within.ts";

/** System directories. Neither they nor their subdirectories hold application data. */
const systemTrees = [
  "/dev",
  "/proc",
  "/sys",
  "/run",
  "/var/run",
  "/var/lock",
  "/tmp/.X11-unix",
  "/bin",
  "/sbin",
  "/lib",
  "/usr/bin",
  "/usr/sbin",
  "/usr/lib",
  "/usr/src",
  "/usr/share/zoneinfo",
  "/boot",
  "/etc/localtime",
  "/etc/timezone",
  "/etc/machine-id",
  "/etc/hosts",
  "/etc/hostname",
  "/etc/resolv.conf",
  "/etc/os-release",
  "/etc/ssl/certs",
  "/var/lib/dbus",
  "/var/log/pods",
  "/var/log/containers",
  "/var/log/journal",
  "/var/lib/bramble",
  "/var/lib/kubelet",
  "/var/lib/docker",
  "/var/lib/containerd",
  "/var/lib/containers",
];
/** Tools mount these directories to inspect the board. Directories below them may have data. */
const systemDirectories = ["/", "/etc", "/usr", "/var", "/var/lib", "/var/log", "/tmp"];
const specialTypes = ["Socket", "CharDevice", "BlockDevice"];

/** Removes `.` and extra slashes from a path. Returns undefined if the path is relative or contains `..`. */
export function normalizeAbsolutePath(path: string): string | undefined {
  const names = path.split("/").filter((name) => name !== "" && name !== ".");
  return path.startsWith("/") && !names.includes("..") ? `/${names.join("/")}` : undefined;
}

/** Returns the normalized path, unless it belongs to the system. */
export function asApplicationDataPath(text: string, type: string | undefined): string | undefined {
  const path = normalizeAbsolutePath(text);
  if (path === undefined || specialTypes.includes(type ?? "") || /\.sock(et)?$/.test(path)) return undefined;
  return systemDirectories.includes(path) || systemTrees.some((tree) => isWithin(path, tree)) ? undefined : path;
}
