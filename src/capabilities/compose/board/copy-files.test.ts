import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { copyFiles } from "./copy-files.ts";

let home: string;
const at = (path: string) => join(home, path);
const copy = (text: string) => {
  writeFileSync(at("source/..data/etc/a.conf"), text);
  return copyFiles(at("source"), at("claim"));
};

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "bramble-copy-files-"));
  for (const folder of ["source/..data/etc", "claim", "outside"]) mkdirSync(at(folder), { recursive: true });
});
afterEach(() => rmSync(home, { recursive: true }));

it("keeps a program's changes until the source changes, and then beside the new file", async () => {
  await copy("first");
  writeFileSync(at("claim/etc/a.conf"), "changed");
  await copy("first");
  expect(readFileSync(at("claim/etc/a.conf"), "utf8")).toBe("changed");
  await copy("second");
  expect(["a.conf", ".a.conf.before"].map((name) => readFileSync(at(`claim/etc/${name}`), "utf8"))).toEqual([
    "second",
    "changed",
  ]);
});

it("writes through no link in the claim", async () => {
  symlinkSync(at("outside"), at("claim/etc"));
  await expect(copy("first")).rejects.toThrow("cannot copy files into the claim");
  rmSync(at("claim/etc"));
  mkdirSync(at("claim/etc"));
  for (const name of ["a.conf", ".bramble-incoming"]) symlinkSync(at("outside/file"), at(`claim/etc/${name}`));
  await copy("first");
  expect(readdirSync(at("outside"))).toEqual([]);
});
