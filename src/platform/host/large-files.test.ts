import { mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readLargeFile } from "./large-files.ts";

const mebibyte = 2 ** 20;

it("reads a file of 200 MiB with less than 16 MiB of buffers", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-large-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const path = join(directory, "program");
  await writeFile(path, "");
  await truncate(path, 200 * mebibyte);
  const before = process.memoryUsage().arrayBuffers;
  let bytes = 0;
  let peak = 0;
  for await (const chunk of readLargeFile(path)) {
    bytes += chunk.length;
    peak = Math.max(peak, process.memoryUsage().arrayBuffers - before);
  }
  expect(bytes).toBe(200 * mebibyte);
  expect(peak).toBeLessThan(16 * mebibyte);
});
