import { once } from "node:events";
import { appendFileSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { afterEach, beforeEach, expect, it } from "vitest";
import { fileStamps, readConsistently } from "./changing-files.ts";

let directory = "";
const at = (path: string) => join(directory, path);

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "bramble-changing-"));
  mkdirSync(at("state"));
  writeFileSync(at("state/1.log"), "old");
});
afterEach(() => rmSync(directory, { recursive: true }));

it("lists the same sizes and times until a file is written, and fails for a missing directory", () => {
  const before = fileStamps(directory);
  expect(fileStamps(directory)).toEqual(before);
  appendFileSync(at("state/1.log"), "!");
  expect(fileStamps(directory)).not.toEqual(before);
  expect(() => fileStamps(at("misspelt"))).toThrow("ENOENT");
});

it("lists the files that stay while others come and go", async () => {
  const [staying] = fileStamps(at("state"));
  const churn = `
    const fs = require("node:fs");
    const { parentPort, workerData: folder } = require("node:worker_threads");
    parentPort.postMessage("started");
    for (;;) {
      fs.mkdirSync(folder);
      fs.writeFileSync(folder + "/file", "");
      fs.rmSync(folder, { recursive: true });
    }`;
  const worker = new Worker(churn, { eval: true, workerData: at("state/passing") });
  try {
    await once(worker, "message");
    for (let look = 0; look < 2_000; look += 1) expect(fileStamps(directory)).toContain(staying);
  } finally {
    await worker.terminate();
  }
});

it.each([
  ["was added", false, ["old", "new"]],
  ["took the place of another", true, ["new"]],
])("reads again if a file %s after the listing", async (_, isReplaced, expected) => {
  const contents = await readConsistently(directory, () => {
    const names = readdirSync(at("state")).sort();
    if (!names.includes("2.log")) writeFileSync(at("state/2.log"), "new");
    if (isReplaced) rmSync(at("state/1.log"), { force: true });
    return names.map((name) => readFileSync(at(`state/${name}`), "utf8"));
  });
  expect(contents).toEqual(expected);
});
