import { mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { replaceKeys } from "./snapshot-files.ts";

it("keeps the keys of earlier snapshots of the same name", async () => {
  const directory = mkdtempSync(join(tmpdir(), "bramble-keys-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const keys of ["first", "first", "second", "third"]) await replaceKeys(join(directory, "keys"), keys);
  const files = readdirSync(directory).map((name) => `${name} ${readFileSync(join(directory, name), "utf8")}`);
  expect(files).toEqual(["keys third", "keys.1 first", "keys.2 second"]);
});
