import { mkdir, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { writeDurably } from "./write-durably.ts";

it("leaves no temporary file when it cannot replace the target", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-durably-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const target = join(directory, "record");
  await mkdir(target);
  await expect(writeDurably(target, "text")).rejects.toMatchObject({ syscall: "rename" });
  expect(await readdir(directory)).toEqual(["record"]);
});
