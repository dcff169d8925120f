/** Copies on file systems of their own: what only root can make, disks that run full, and times that hide writes. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import {
  copyFixture,
  laterClock,
  noise,
  overwrite,
} from "#test/support/capabilities/volumes/linux/copier/copy-fixture.ts";

/** `options` are those of mkfs.ext4, or "tmpfs". */
async function mountDisk(...options: readonly string[]): Promise<string> {
  const disk = mkdtempSync(join(tmpdir(), "copy-disk-"));
  if (options[0] === "tmpfs") await runCommand(["mount", "-t", "tmpfs", "tmpfs", disk]);
  else {
    await runCommand(["mkfs.ext4", "-q", "-m0", "-b4096", ...options, `${disk}.img`, "24M"]);
    await runCommand(["mount", "-o", "loop", `${disk}.img`, disk]);
  }
  onTestFinished(async () => {
    await runCommand(["umount", disk]);
    for (const path of [disk, `${disk}.img`]) rmSync(path, { recursive: true, force: true });
  });
  return disk;
}

it("keeps owners, devices, ACLs, capabilities and other extended attributes, and follows their changes", async () => {
  const { run, copy, expectEqual, files } = copyFixture({ from: await mountDisk(), to: await mountDisk() });
  const report = "find . | sort | xargs getfattr -h -d -m - -e hex; stat -c '%n %t:%T' null disk";
  const copyAndCompare = async () => {
    await copy();
    await expectEqual();
    expect(await run(`cd ${files}; ${report}`)).toBe(await run(report));
  };
  await run(`mkdir -p shared/plain; echo 1 >shared/old; echo 2 >program; ln -s program link
    mknod null c 1 3; mknod disk b 259 300; chown -h 1234:70000 program link null shared; chmod 6755 program
    setfattr -n security.capability -v 0x0100000200040000000000000000000000000000 program
    setfattr -n user.binary -v 0x00ff0a00 program; setfattr -n user.empty .; setfattr -h -n trusted.mark -v 1 link
    setfacl -m u:99:rwx -m d:g:98:rx shared; chmod g+s shared; echo 3 >shared/new`);
  await copyAndCompare();
  expect(await run(report)).toMatch(/security\.capability.*posix_acl_default/s);
  await run(`setfattr -x user.binary program; setfacl -b shared/new; mkdir shared/later; setfacl -b shared/later`);
  await copyAndCompare();
});

it.each([
  ["new files", "head -c 30M /dev/urandom >new", "less than"],
  ["changes that fit into the journal only", "head -c 9M /dev/urandom >>old", "less than"],
  ["inodes", "seq 200 | xargs touch", "no space left"],
  ["inodes for directories", "seq 200 | xargs mkdir", "too few free inodes"],
])("a target without space for %s keeps its copy, and gets its space back", async (_, change, words) => {
  const { run, copy, expectFailure, place } = copyFixture({ to: await mountDisk("-N128") });
  await run("head -c 4M /dev/urandom >old");
  await copy();
  await run(change);
  await expectFailure("TargetFull", words);
  expect(existsSync(join(place, "journal"))).toBe(false);
});

it("a pause does not wait for the link, and is repeated for a large file that has just begun to change", async () => {
  const { run, copy, expectEqual } = copyFixture({ from: await mountDisk(), clock: laterClock });
  await run(`${noise(3e6, "large")}; sleep 0.02`);
  await copy();
  await run("echo 1 >small");
  let pauses = 0;
  let isPaused = false;
  let writesWhilePaused = 0;
  const { sentBytes } = await copy({
    through: (link) => ({
      ...link,
      write(bytes) {
        if (isPaused && bytes.length > 4) writesWhilePaused += 1;
        return link.write(bytes);
      },
    }),
    async whilePaused(lastPass) {
      await run(overwrite("large", pauses++));
      isPaused = true;
      return lastPass().finally(() => {
        isPaused = false;
      });
    },
  });
  expect({ pauses, writesWhilePaused }).toEqual({ pauses: 2, writesWhilePaused: 0 });
  expect(sentBytes).toBeLessThan(20_000);
  await expectEqual();
});

/** Changes a mapped byte for each line of its input. Only the first write to a clean page sets the file's times. */
const mapper = `
import mmap, sys
with open(sys.argv[1], "r+b") as file:
    page = mmap.mmap(file.fileno(), 0)
    for line in sys.stdin:
        page[0] += 1
        print(flush=True)`;

it.each([["ext4"], ["tmpfs"]])("finds writes through a memory map on %s", async (type) => {
  const from = await (type === "tmpfs" ? mountDisk(type) : mountDisk());
  const { run, copy, expectEqual, volume } = copyFixture({ from, clock: laterClock });
  await run("echo data >mapped");
  const child = spawn("python3", ["-c", mapper, join(volume, "mapped")]);
  const write = async () => {
    child.stdin.write("\n");
    await once(child.stdout, "data");
    // Longer than the kernel's tick, which this test's clock does not allow for.
    await run("sleep 0.02");
  };
  try {
    await write();
    await copy();
    await write();
    await copy({ whilePaused: (lastPass) => write().then(lastPass) });
    await expectEqual();
    await write();
    expect(await copy()).toMatchObject({ hasChanged: true });
    await expectEqual();
  } finally {
    child.stdin.end();
    await once(child, "close");
  }
});

it("finds writes within one second where times have whole seconds", async () => {
  const { run, copy, expectEqual } = copyFixture({ from: await mountDisk("-I128") });
  for (const round of [1, 2, 3]) {
    await run(`echo a${round} >file`);
    await copy({ whilePaused: (lastPass) => run(`echo b${round} >file`).then(lastPass) });
    await expectEqual();
  }
});

it("does not enter another file system, and copies from a read-only disk", async () => {
  const from = await mountDisk();
  const { run, copy, files, volume } = copyFixture({ from });
  await run("echo 1 >file; mkdir other; mount -t tmpfs tmpfs other; echo 2 >other/file");
  onTestFinished(async () => void (await runCommand(["umount", join(volume, "other")])));
  await runCommand(["mount", "-o", "remount,ro", from]);
  expect(await copy()).toMatchObject({ files: 1 });
  expect(existsSync(join(files, "other/file"))).toBe(false);
});

it("a verification repairs owners and extended attributes", async () => {
  const { run, copy, files } = copyFixture({ clock: laterClock });
  await run("mkdir folder; echo 1 >file; setfattr -n user.mark -v 1 folder");
  await copy();
  await run(`cd ${files}; chown 7:7 file; setfattr -x user.mark folder`);
  const { findings } = await copy({ checks: { before: "content" } });
  expect(findings?.repaired).toBe('"file" differs, "folder" differs');
  expect(await run(`cd ${files}; stat -c %u file; getfattr --only-values -n user.mark folder`)).toBe("0\n1");
});

it("a verification tells on which disk a block has rotted, and keeps the good one", async () => {
  const from = await mountDisk();
  const to = await mountDisk();
  const { run, copy, files } = copyFixture({ from, to, clock: laterClock });
  await run(`${noise(20_000, "here")}; ${noise(20_000, "there")}`);
  await copy();
  const good = await run("cksum here there");
  // Unmounting would neither flush the disk nor empty its cache while another test's mount namespace holds a copy of it.
  const rot = (disk: string, path: string) =>
    run(`fsfreeze -f ${disk}; fsfreeze -u ${disk}
      block=$(debugfs -R "bmap ${path} 1" ${disk}.img 2>/dev/null)
      dd if=/dev/urandom of=${disk}.img bs=4096 seek=$block count=1 conv=notrunc status=none
      dd if=${disk}/${path} iflag=nocache count=0 status=none`);
  await rot(from, "volume/here");
  await rot(to, "place/files/there");
  const { findings } = await copy({ checks: { before: "content" } });
  expect(findings).toEqual({ damage: undefined, repaired: '"there" differs', sourceDamage: '"here" differs' });
  expect(await run(`cd ${files}; cksum here there`)).toBe(good);
});
