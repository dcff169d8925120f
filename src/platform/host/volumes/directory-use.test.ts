import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { directoryBytes, directoryUse, pathsExcludingMounts } from "./directory-use.ts";

let pod = "";
beforeEach(() => {
  pod = realpathSync(mkdtempSync(join(tmpdir(), "directory-use-")));
  for (const volume of ["cache", "films"]) mkdirSync(join(pod, "volumes", volume), { recursive: true });
  writeFileSync(join(pod, "hosts"), "127.0.0.1 localhost\n");
  writeFileSync(join(pod, "volumes/cache/page"), "x".repeat(100_000));
});
afterEach(() => rmSync(pod, { recursive: true }));

it("counts the files of a directory, and nothing for one that is missing", async () => {
  const { bytes, inodes } = await directoryUse(pod);
  expect(bytes).toBeGreaterThan(100_000);
  expect(inodes).toBe(6);
  expect(await directoryUse(join(pod, "missing"))).toEqual({ bytes: 0, inodes: 0 });
});

it("gives no size for the trash if du is killed, as at its time limit", async () => {
  expect(await directoryBytes(pod)).toBeGreaterThan(100_000);
  writeFileSync(join(pod, "du"), "#!/bin/sh\nkill -KILL $$\n", { mode: 0o755 });
  vi.stubEnv("PATH", pod);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(directoryBytes(pod)).rejects.toThrow("SIGKILL");
});

it("never looks at what is mounted below, such as a share of an NFS server that is gone", async () => {
  const places = await pathsExcludingMounts(pod, [join(pod, "volumes/films")]);
  expect(places.toSorted()).toEqual([join(pod, "hosts"), join(pod, "volumes/cache")]);
  expect(await pathsExcludingMounts(pod, ["/elsewhere"])).toEqual([pod]);
});
