/** The mounts that the kernel lists in `/proc/self/mountinfo`, see proc_pid_mountinfo(5). */

export interface MountPoint {
  readonly path: string;
  /** Whether mounts and unmounts inside it propagate to its peers: other namespaces, and the source of a bind mount. */
  readonly isShared: boolean;
  /** The file system type, such as `ext4`, `nfs4` or `fuse.sshfs`. */
  readonly type: string;
}

/** Parses the mounts, in mount order. Of several at one path, the last hides the others. */
export function parseMountTable(mountinfo: string): readonly MountPoint[] {
  return mountinfo.split("\n").flatMap((line) => {
    const [place = "", origin = ""] = line.split(" - ");
    const [, , , , path, , ...tags] = place.split(" ");
    if (path === undefined) return [];
    const [type = ""] = origin.split(" ");
    return [{ path: unescapeMountPath(path), isShared: tags.some((tag) => tag.startsWith("shared:")), type }];
  });
}

/** Lists the mounts strictly below `directory`, deepest first, which is the order for unmounting. */
export function mountsBelow(directory: string, table: readonly MountPoint[]): readonly MountPoint[] {
  return table.filter(({ path }) => isBelow(path, directory)).sort((a, b) => b.path.length - a.path.length);
}

export function isBelow(path: string, directory: string): boolean {
  return path !== directory && path.startsWith(directory.endsWith("/") ? directory : `${directory}/`);
}

/** Whether the mount is a network, FUSE or autofs file system, on which calls may hang. */
export function isRemoteOrFuse({ path, type }: MountPoint): boolean {
  // Ignores mounts below /proc, where systemd has an autofs on every board.
  if (path.startsWith("/proc/")) return false;
  return /^(nfs|nfs4|cifs|smb3|smbfs|9p|afs|ceph|glusterfs|autofs|fuse|fuse\..+)$/.test(type);
}

/** Decodes the kernel's octal escapes for spaces and backslashes, such as `\040`. */
function unescapeMountPath(path: string): string {
  return path.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}
