import { EventEmitter, once } from "node:events";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it } from "vitest";
import { runParts } from "../src/daemon/program-parts.ts";
import { bundle, bundleParts } from "./bundle.ts";
import { writeParts } from "./releasing/parts-file.ts";

it("a bundled program knows its commit, which `kubectl version` shows", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-bundle-"));
  try {
    const path = join(directory, "release.mjs");
    await bundle(join(import.meta.dirname, "../src/platform/host/release.ts"), path);
    const { bramble } = await import(path);
    expect(bramble.commit).toMatch(/^[0-9a-f]{40}$/);
  } finally {
    await rm(directory, { recursive: true });
  }
});

it("a program in parts is cut where it imports dynamically, and runs by the rules of ES modules", async () => {
  const directory = await mkdtemp(join(tmpdir(), "bramble-bundle-"));
  try {
    const main =
      'import * as told from "classic-level"; import("./late.ts").then(({ late }) => told.emit("late", late));';
    const late = 'export let late = "lax"; try { Object.freeze({ a: 1 }).a = 2 } catch { late = "strict" }';
    await writeFile(join(directory, "main.ts"), main);
    await writeFile(join(directory, "late.ts"), late);
    const parts = await bundleParts(join(directory, "main.ts"), "beside");
    expect(parts).toHaveLength(2);
    const path = join(directory, "program.parts");
    writeParts(path, parts);
    const bytes = await readFile(path);
    const told = new EventEmitter();
    const answer = once(told, "late");
    runParts(
      (at, length) => bytes.subarray(at, at + length),
      () => ({ emit: told.emit.bind(told) }),
    );
    expect(await answer).toEqual(["strict"]);
  } finally {
    await rm(directory, { recursive: true });
  }
});
