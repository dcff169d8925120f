/** `bramble release` on real files, checked by minisign and sha256sum. */
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { brambleCommand } from "#test/support/cli/bramble-command.ts";
import { writeNewKey } from "./key-files.ts";
import { writeReleaseLists } from "./list-release.ts";
import { signRelease } from "./sign-release.ts";

let scratch = "";
const at = (name: string) => join(scratch, name);
const release = (...words: string[]) =>
  brambleCommand(["release", ...words], { actions: { makeReleaseKey: writeNewKey, signRelease } });
const sign = (...words: string[]) => release("sign", at("release"), "--key", at("farm.key"), ...words);
const list = () => JSON.parse(readFileSync(at("release/release.json"), "utf8"));

beforeEach(async () => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-sign-"));
  mkdirSync(at("release"));
  for (const name of ["bramble-linux-x64", "install.sh", ".DS_Store"]) writeFileSync(at(`release/${name}`), name);
  await writeReleaseLists(at("release"), { version: "0.6.1", packageMin: "0.6.0" });
  expect((await release("keygen", at("farm"))).code).toBe(0);
});
afterEach(() => rmSync(scratch, { recursive: true }));

it("makes a key that only its owner reads, and never overwrites one", async () => {
  expect(statSync(at("farm.key")).mode & 0o777).toBe(0o600);
  const before = readFileSync(at("farm.key"));
  expect((await release("keygen", at("farm.key"))).err).toContain("farm.key already exists");
  expect(readFileSync(at("farm.key"))).toEqual(before);
  expect((await release("keygen", "")).err).toContain("the key has no name");
});

it("signs a release with the files that were added, by a key that Notepad has saved", async () => {
  writeFileSync(at("farm.key"), `\uFEFF${readFileSync(at("farm.key"), "utf8").replaceAll("\n", "\r\n")}`, "utf16le");
  writeFileSync(at("release/bramble-system-pi-4.raucb"), "a system");
  expect((await sign("--valid-for", "2d")).out).toMatch(/^Signed release 0\.6\.1 .*\n.*x64\n.*raucb\n$/);
  const check = "minisign -V -p ../farm.pub -m release.json && sha256sum --check SHA256SUMS";
  execFileSync("sh", ["-c", check], { cwd: at("release") });
  expect(list().files).toMatchObject([
    { name: "bramble-linux-x64", kind: "program", architecture: "amd64", packageMin: "0.6.0", size: 17 },
    { kind: "system", architecture: "arm64", compatible: "pi-4" },
    { name: "install.sh", kind: "other" },
    { name: "SHA256SUMS", size: statSync(at("release/SHA256SUMS")).size },
  ]);
  expect((Date.parse(list().expires) - Date.now()) / 86_400_000).toBeCloseTo(2);
});

it.each([
  ["a file that has changed", "release/bramble-linux-x64", "bramble-linux-x64 is not what release.json says"],
  ["a list that is none", "release/release.json", "has no valid release.json"],
  ["a secret key among the files", "release/farm.key", "would be published"],
  ["a name with a space", "release/read me", "cannot be a file of a release"],
  ["a key that is none", "farm.key", "not a secret key"],
])("signs nothing with %s", async (_, path, message) => {
  writeFileSync(at(path), "other");
  expect(await sign()).toMatchObject({ code: 1, err: expect.stringContaining(message) });
  expect(existsSync(at("release/release.json.minisig"))).toBe(false);
});

it("lists changed files under a version that is given", async () => {
  writeFileSync(at("release/bramble-linux-x64"), "other");
  expect((await sign("--as", "new")).err).toContain("'new' is no version");
  expect((await sign("--as", "0.6.2")).code).toBe(0);
  expect(list().version).toBe("0.6.2");
});
