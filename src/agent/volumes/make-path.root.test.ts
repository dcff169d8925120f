import { execFileSync } from "node:child_process";
import { mkdtempSync, rmdirSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { stepProblem } from "../pod/step-failure.ts";
import { makeDirectories } from "./make-path.ts";

function smallDisk(options: string): string {
  const path = mkdtempSync(join(tmpdir(), "bramble-disk-"));
  execFileSync("mount", ["-t", "tmpfs", "-o", `size=64k,${options}`, "tmpfs", path]);
  onTestFinished(() => {
    execFileSync("umount", [path]);
    rmdirSync(path);
  });
  return path;
}

it.each([
  ["ro", /^EROFS: .*pods.*mounted read-only.*bramble doctor/],
  ["nr_inodes=2", /^ENOSPC: .*The disk is full/],
])("a pod's event names the cause on a disk with %s", async (options, message) => {
  const thrown = await makeDirectories(join(smallDisk(options), "pods/uid/volumes")).catch((error: unknown) => error);
  expect(stepProblem({ type: "prepareFiles" }, thrown).message).toMatch(message);
});

it("returns the topmost new directory, and accepts one that exists", async () => {
  const disk = smallDisk("rw");
  expect(await makeDirectories(join(disk, "a/b/c"))).toBe(join(disk, "a"));
  expect(await makeDirectories(join(disk, "a/b"))).toBeUndefined();
});
