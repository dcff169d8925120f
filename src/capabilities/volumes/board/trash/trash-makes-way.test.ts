/** The trash causes no disk pressure, no refused pull and no eviction. A disk has 1,000 bytes; each image and claim takes 100. */

import { globSync } from "node:fs";
import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type DiskSpaceOptions, diskSpacePart, makeSpace } from "#agent/disk/watch-disk-space.ts";
import { pressurePart } from "#agent/pressure/relieve-pressure.ts";
import { defaultUpkeep } from "#api/rules/node-pressure/upkeep-settings.ts";
import { SimulatedRuntime } from "#capabilities/demo/board/simulated-runtime.ts";
import { silentLogger } from "#lib/logger.ts";
import { directoryUse } from "#platform/host/volumes/directory-use.ts";
import { ageTrash } from "#test/support/capabilities/volumes/board/age-trash.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { boardDiskCalls } from "../../linux/board-disk-calls.ts";
import type { Trash } from "./trash.ts";

const { signal } = new AbortController();
let disk: string;
let otherBytes: number;
let trash: Trash;
let options: DiskSpaceOptions;

beforeEach(async () => {
  disk = await mkdtemp(join(tmpdir(), "bramble-trash-"));
  otherBytes = 0;
  const clock = new VirtualClock();
  const trashBytes = () => 100 * globSync(".trash/*-*", { cwd: disk }).length;
  const runtime = new SimulatedRuntime({
    clock,
    images: ["unused:1"],
    disk: { sizeBytes: 1_000, otherBytes: () => otherBytes + trashBytes(), imageBytes: () => 100 },
  });
  clock.advance(3_600_000);
  const calls = { ...boardDiskCalls, space: () => runtime.imageSpace(), bytesIn: async () => 100 };
  const directories = testDirectories(disk, { calls });
  trash = directories.trash;
  for (const name of ["first", "second", "third"]) {
    await mkdir(join(disk, name));
    await directories.moveToTrash(join(disk, name), "deleted");
  }
  for (const entry of trash.entries) await trash.measure(entry);
  ageTrash(trash);
  options = {
    runtime,
    clock,
    spareSpace: trash,
    log: silentLogger,
    dataSpace: undefined,
    neededImages: () => [],
    isPressed: () => false,
  };
});
afterEach(() => rm(disk, { recursive: true }));

const inTrash = () => trash.entries.map(({ note }) => note.name);

it("a disk that fills up loses unused images first, then the oldest trash, and is under no pressure", async () => {
  const faults = async () => (await diskSpacePart(options).reconcile(undefined, signal))?.faults;
  otherBytes = 500;
  expect(await faults()).toEqual([]);
  expect(await options.runtime.images()).toEqual([]);
  expect(inTrash()).toEqual(["third", "second", "first"]);
  otherBytes = 600;
  expect(await faults()).toEqual([]);
  expect(inTrash()).toEqual(["third", "second"]);
});

it("a pull gets the space of the trash, unless that is not enough", async () => {
  await makeSpace(options, signal, { bytes: 1_001 });
  expect(inTrash()).toHaveLength(3);
  expect((await makeSpace(options, signal, { bytes: 700 })).freeBytes).toBe(900);
  expect(inTrash()).toEqual(["third"]);
});

it("the trash goes before a pod would, also with a threshold above that for images", async () => {
  const part = pressurePart({
    ...options,
    thresholds: { ...defaultUpkeep.evictionHard, "imagefs.available": "75%" },
    health: { set() {}, recordRepair() {} },
    boardCapacity: undefined,
    volumesOf: directoryUse,
    freeDisk: async () => {},
    pods: () => new Map(),
    evict() {},
    onCalm() {},
  });
  expect((await part.reconcile(undefined, signal))?.faults).toEqual([]);
  expect(inTrash()).toEqual(["third"]);
});
