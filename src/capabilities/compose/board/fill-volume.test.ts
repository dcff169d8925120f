import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { Archiver } from "#agent/ports/files.ts";
import { fillVolume } from "./fill-volume.ts";

let home: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "bramble-fill-"));
  mkdirSync(join(home, "volume"));
});
afterEach(() => rmSync(home, { recursive: true }));

function write(directory: string, text: string, ...names: readonly string[]): void {
  for (const name of names) {
    mkdirSync(join(directory, name, ".."), { recursive: true });
    writeFileSync(join(directory, name), text);
  }
}

function fill(whileUnpacking = () => {}): Promise<void> {
  const archiver: Archiver = {
    sizeOf: async () => 0,
    async *pack() {},
    async unpack(_archive, directory) {
      write(directory, "image", "a", "b", "folder/c");
      whileUnpacking();
    },
  };
  const { signal } = new AbortController();
  return fillVolume(join(home, "volume"), () => archiver.pack("", signal, undefined), archiver, signal);
}

const texts = (...names: readonly string[]) => names.map((name) => readFileSync(join(home, "volume", name), "utf8"));

it("keeps what another container writes meanwhile", async () => {
  await fill(() => write(join(home, "volume"), "user", "a", "folder/c"));
  expect(texts("a", "b", "folder/c")).toEqual(["user", "image", "user"]);
});

it("ends a move that a power cut has interrupted, and keeps what was written since", async () => {
  write(join(home, ".filling-volume"), "image", "a", "b", "folder/c");
  write(join(home, "volume"), "user", "a", "folder/c");
  await fill();
  expect(texts("a", "b", "folder/c")).toEqual(["user", "image", "user"]);
  expect(readdirSync(home)).toEqual(["volume"]);
});

it("uses nothing of an archive that a power cut has interrupted", async () => {
  write(join(home, ".incoming-volume"), "half", "a", "z");
  await fill();
  expect(readdirSync(join(home, "volume")).sort()).toEqual(["a", "b", "folder"]);
});
