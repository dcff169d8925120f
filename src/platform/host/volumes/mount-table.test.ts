import { describe, expect, it } from "vitest";
import { isRemoteOrFuse, mountsBelow, parseMountTable } from "./mount-table.ts";

const mountinfo = `22 27 0:21 / /proc rw,relatime - proc proc rw
27 1 254:0 / / rw,relatime shared:1 - ext4 /dev/vda rw
40 27 0:35 / /data/a\\040b rw,nosuid shared:5 master:2 - tmpfs tmpfs rw,mode=755
41 40 254:0 /srv//deleted /data/a\\040b/in\\134side rw master:1 - ext4 /dev/vda rw
42 27 0:36 / /database rw - tmpfs tmpfs rw
`;

describe("the table of mounts", () => {
  it("is read with blanks and backslashes as they are, and whether a mount is shared", () => {
    expect(parseMountTable(mountinfo)).toEqual([
      { path: "/proc", isShared: false, type: "proc" },
      { path: "/", isShared: true, type: "ext4" },
      { path: "/data/a b", isShared: true, type: "tmpfs" },
      { path: "/data/a b/in\\side", isShared: false, type: "ext4" },
      { path: "/database", isShared: false, type: "tmpfs" },
    ]);
  });

  it.each([
    ["/data", ["/data/a b/in\\side", "/data/a b"]],
    ["/data/a b", ["/data/a b/in\\side"]],
    ["/", ["/data/a b/in\\side", "/data/a b", "/database", "/proc"]],
    ["/data/a", []],
  ])("has what is below %s, the innermost first", (directory, paths) => {
    expect(mountsBelow(directory, parseMountTable(mountinfo)).map(({ path }) => path)).toEqual(paths);
  });

  it.each([
    ["/mnt/photos", "nfs4", true],
    ["/mnt/photos", "fuse.sshfs", true],
    ["/mnt/photos", "ext4", false],
    ["/proc/sys/fs/binfmt_misc", "autofs", false],
  ])("says whether %s of the type %s may never answer", (path, type, expected) => {
    expect(isRemoteOrFuse({ path, type, isShared: false })).toBe(expected);
  });
});
