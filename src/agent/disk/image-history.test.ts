import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { kernelDate } from "#lib/dates.ts";
import { silentLogger } from "#lib/logger.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import type { StoredImage } from "../ports/runtime.ts";
import { ImageHistory } from "./image-history.ts";
import { findRemovableImages } from "./watch-disk-space.ts";

const hourMs = 3_600_000;
let dataDir: string;
let clock: VirtualClock;
/** As engines list them: the newest first. */
let stored: StoredImage[];

beforeEach(async () => {
  dataDir = await mkdtemp(join(tmpdir(), "bramble-images-"));
  clock = new VirtualClock();
  clock.advance(hourMs);
  stored = [];
});
afterEach(() => rm(dataDir, { recursive: true, force: true }));

async function restart(): Promise<ImageHistory> {
  const history = new ImageHistory({ runtime: { images: async () => stored }, dataDir, clock, log: silentLogger });
  await history.load();
  return history;
}

/** As the classic store lists a pulled image. */
function add(name: string, change: Partial<StoredImage> = {}): void {
  const image = {
    id: name,
    names: [name],
    sizeBytes: 1,
    isUsed: false,
    isFromRegistry: true,
    taggedAtMs: kernelDate(0),
  };
  stored.unshift({ ...image, builtAtMs: stored.length, ...change });
}

async function order(history: ImageHistory): Promise<readonly string[]> {
  const { older, previous } = findRemovableImages(await history.images(), new Set(), kernelDate(clock.nowMs()));
  return [...older, ...previous].map(({ id }) => id);
}

it("images of unknown age go in the order of their builds, and one that was just pulled by hand stays", async () => {
  for (const version of [1, 2, 3, 4]) add(`shop:${version}`, { isUsed: version === 4 });
  const history = await restart();
  expect(await order(history)).toEqual(["shop:1", "shop:2", "shop:3"]);
  add("tool:1");
  expect(await order(history)).toEqual(["shop:1", "shop:2", "shop:3"]);
  clock.advance(120_000);
  expect(await order(history)).toEqual(["shop:1", "shop:2", "tool:1", "shop:3"]);
  expect(await readdir(dataDir)).toEqual([]);
});

it("the version that ran last goes last, also after a rollback and a restart", async () => {
  const history = await restart();
  for (const name of ["shop:1", "shop:2", "shop:1", "shop:3"]) {
    const isNew = !stored.some(({ id }) => id === name);
    if (isNew) add(name, { isUsed: name === "shop:3" });
    await history.noteUse(name, isNew);
    clock.advance(hourMs);
  }
  expect(await order(await restart())).toEqual(["shop:2", "shop:1"]);
});

it("where the engine cannot tell, only images that the agent has pulled go", async () => {
  const history = await restart();
  for (const name of ["loaded:1", "pulled:1"]) {
    add(name, { isFromRegistry: false });
    await history.noteUse(name, name === "pulled:1");
  }
  clock.advance(hourMs);
  expect(await order(await restart())).toEqual(["pulled:1"]);

  // Removed, and then brought back by hand.
  stored.shift();
  await history.images();
  add("pulled:1", { isFromRegistry: false });
  expect(await order(await restart())).toEqual([]);
});

it("starts, listings and pulls of a known image write nothing", async () => {
  const history = await restart();
  add("shop:1", { isUsed: true });
  await history.noteUse("shop:1", true);
  await rm(join(dataDir, "images.json"));
  await history.noteUse("shop:1", true);
  await history.noteUse("shop:1", false);
  await history.images();
  expect(await readdir(dataDir)).toEqual([]);
});

it("a damaged record is begun anew, and a failed write is repeated", async () => {
  await writeFile(join(dataDir, "images.json"), "{");
  const history = await restart();
  await rm(dataDir, { recursive: true });
  add("shop:1", { isFromRegistry: false });
  await history.noteUse("shop:1", true);
  await mkdir(dataDir);
  await history.images();
  clock.advance(hourMs);
  expect(await order(await restart())).toEqual(["shop:1"]);
});
