import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { quarantine } from "./quarantine.ts";

let dataDir: string;
beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), "bramble-quarantine-"));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

it("keeps the first and the latest log, also if the clock stands still", async () => {
  for (const text of ["the fleet", "an attempt", "the last attempt"]) {
    mkdirSync(join(dataDir, "raft"));
    writeFileSync(join(dataDir, "raft/1.segment"), text);
    await quarantine(dataDir, 0);
  }
  const all = join(dataDir, "quarantine");
  const kept = readdirSync(all).map((name) => readFileSync(join(all, name, "raft/1.segment"), "utf8"));
  expect(kept).toEqual(["the fleet", "the last attempt"]);
});

it("deletes no state while the directory of the log cannot be read", async () => {
  mkdirSync(join(dataDir, "state"));
  symlinkSync("raft", join(dataDir, "raft"));
  await expect(quarantine(dataDir, 0)).rejects.toThrow("ELOOP");
  expect(existsSync(join(dataDir, "state"))).toBe(true);
});
