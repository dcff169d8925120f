import { createHash } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it, onTestFinished } from "vitest";
import { writeReleaseLists } from "#capabilities/upgrades/linux/list-release.ts";
import type { ReleaseFlags } from "../cli/install-release.ts";
import { openInstallRelease } from "./open-install-release.ts";

const deb = "bramble_1.2.3_arm64.deb";
const pi = { architecture: "arm64", hasDpkg: true } as const;
const open = (flags: ReleaseFlags) => openInstallRelease(flags, new AbortController().signal);
let release = "";

beforeEach(async () => {
  release = mkdtempSync(join(tmpdir(), "bramble-install-release-"));
  for (const name of [deb, "bramble-linux-arm64", "install.sh", "bramble-keyring.asc"])
    writeFileSync(join(release, name), name);
  await writeReleaseLists(release, { version: "1.2.3" });
  return () => rmSync(release, { recursive: true });
});

it("downloads each file once for all boards, and deletes it afterwards", async () => {
  const asked: string[] = [];
  const server = createServer(({ url = "" }, response) => {
    asked.push(url);
    response.end(readFileSync(join(release, url)));
  }).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await expect(open({ release: url })).rejects.toThrow("is not https");
  const sums = createHash("sha256")
    .update(readFileSync(join(release, "SHA256SUMS")))
    .digest("hex");
  const opened = await open({ release: url, sums });
  // Boards cannot reach this machine's loopback address.
  expect(opened.aptUrl).toBeUndefined();
  const [files] = await Promise.all([opened.filesFor(pi, () => {}), opened.filesFor(pi, () => {})]);
  expect(files.map(({ name }) => name)).toEqual(["SHA256SUMS", "install.sh", deb]);
  expect(files.map(({ path }) => readFileSync(path, "utf8"))).toContain(deb);
  expect(asked.filter((path) => path.endsWith(".deb"))).toHaveLength(1);
  await opened[Symbol.asyncDispose]();
  expect(files.filter(({ path }) => existsSync(path))).toEqual([]);
});

it.each<[string, string | undefined, string]>([
  ["release.json", undefined, "release.json is missing: give --release the directory"],
  ["release.json", "<html>", "is not a release's list"],
  ["SHA256SUMS", "", "and release.json differ"],
  [deb, "short", "is cut short"],
  ["install.sh", "install.SH", "was changed"],
])("refuses a release whose %s is %j", async (name, text, message) => {
  if (text === undefined) rmSync(join(release, name));
  else writeFileSync(join(release, name), text);
  await expect(open({ release }).then((opened) => opened.filesFor(pi, () => {}))).rejects.toThrow(message);
});

it("refuses another release than that of --sums, and names a missing architecture", async () => {
  await expect(open({ release, sums: "0".repeat(64) })).rejects.toThrow("does not match --sums");
  const opened = await open({ release });
  await expect(opened.filesFor({ ...pi, architecture: "amd64" }, () => {})).rejects.toThrow(
    /no package for amd64.*--arch x64/,
  );
});
