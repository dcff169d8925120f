/** The sandbox by itself, with kustomizations that the checks before it would have refused. */
import { once } from "node:events";
import { chmodSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, relative } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { changeFiles } from "#test/support/git-server.ts";
import { configMap, kustomizeProgram } from "#test/support/source-fleet.ts";
import { createSourceDecrypter } from "../source-decrypter.ts";
import { runKustomize } from "./run-kustomize.ts";

let scratch: string;

beforeEach(() => {
  scratch = mkdtempSync(join(tmpdir(), "bramble-sandbox-"));
  chmodSync(scratch, 0o755);
});
afterEach(() => rmSync(scratch, { recursive: true }));

function build(resource: string, isSandboxed: boolean) {
  const files = new Map([["kustomization.yaml", Buffer.from(`resources: ["${resource}"]`)]]);
  const input = { folder: ".", path: "kustomization.yaml", files, links: new Map(), used: new Set<string>() };
  return runKustomize(input, {
    program: kustomizeProgram,
    scratch,
    isSandboxed,
    decrypter: createSourceDecrypter({ variables: [] }),
  });
}

it("hides the folders outside the repository", async () => {
  changeFiles(scratch, { "other/kustomization.yaml": "resources: [a.yaml]", "other/a.yaml": configMap("a") });
  const outside = `${"../".repeat(20)}${relative("/", join(scratch, "other"))}`;
  expect(await build(outside, false)).toHaveLength(1);
  await expect(build(outside, true)).rejects.toThrow("no such file or directory");
});

it("works if the search path begins with a umount that cannot run in the sandbox", async () => {
  changeFiles(scratch, { umount: '#!/bin/sh\nexec /usr/bin/umount "$@"' });
  chmodSync(join(scratch, "umount"), 0o755);
  vi.stubEnv("PATH", `${scratch}:${process.env["PATH"]}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(build("missing.yaml", true)).rejects.toThrow("Kustomize refuses it");
});

it("has no network", async () => {
  let requests = 0;
  await using server = createServer((_, response) => {
    requests += 1;
    response.end(configMap("a"));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/a.yaml`;
  expect(await build(url, false)).toHaveLength(1);
  await expect(build(url, true)).rejects.toThrow("Kustomize refuses it");
  expect(requests).toBe(1);
});
