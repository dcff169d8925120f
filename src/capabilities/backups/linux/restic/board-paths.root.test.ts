import { execFileSync } from "node:child_process";
import { mkdtempSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { inspectPath, removeStagingDirectory, replacePath, stagingDirectory } from "./board-paths.ts";

let root: string;
const sh = (script: string) => execFileSync("sh", ["-ec", script], { cwd: root, encoding: "latin1" });
const find = (name: string) => inspectPath({ path: join(root, name), root });

/** Brings a directory with the file `old` back. */
async function restore(name: string): Promise<string | undefined> {
  const found = await find(name);
  const fetched = join(stagingDirectory(found), "data");
  sh(`mkdir -p ${fetched}; echo saved >${fetched}/old; chown 999 ${fetched}`);
  const aside = await replacePath(found, fetched, 1);
  await removeStagingDirectory(found);
  return aside;
}

beforeEach(() => {
  root = realpathSync(mkdtempSync(join(tmpdir(), "bramble-paths-")));
});

afterEach(() => {
  sh("! mountpoint -q app/disk || umount app/disk");
  rmSync(root, { recursive: true });
});

it("follows links to the chosen directory, but none below it", async () => {
  sh("mkdir -p app other/data; ln -s ../other app/link; ln -s nowhere app/dangling");
  for (const name of ["app/link", "app/link/data", "app/link/new", "app/dangling"])
    await expect(find(name)).rejects.toMatchObject({ reason: "PathIsLink" });
  const chosen = { path: join(root, "app/link/data"), root: join(root, "app/link") };
  expect(await inspectPath(chosen)).toMatchObject({ real: join(root, "other/data"), type: "directory" });
});

it("puts the present data aside each time, and replaces no earlier aside", async () => {
  expect(await restore("app")).toBeUndefined();
  for (const text of ["first", "second"]) {
    sh(`echo ${text} >app/old`);
    await restore("app");
  }
  expect(sh("ls -A; cat app/old app.aside-1/old app.aside-1-1/old")).toBe(
    "app\napp.aside-1\napp.aside-1-1\nsaved\nfirst\nsecond\n",
  );
});

it("restores a mount point by its entries, and neither saves nor moves a directory with a disk in it", async () => {
  sh(
    `mkdir -p app/disk; mount -t tmpfs -o size=1m disk app/disk; echo newer >app/disk/old; touch "app/disk/$(printf 'caf\\351')"`,
  );
  await expect(find("app")).rejects.toMatchObject({ reason: "DiskInside" });
  expect(await restore("app/disk")).toBe(join(root, "app/disk/.aside-1"));
  expect(sh("cd app/disk; ls -A; cat old .aside-1/old; stat -c %u .")).toBe(".aside-1\nold\nsaved\nnewer\n999\n");
});
