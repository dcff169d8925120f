/** Markers, the trash, stray directories and the orders of `bramble volume`, on a real directory. */

import { existsSync, globSync } from "node:fs";
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { runCommand } from "#platform/host/run-command.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { ageTrash } from "#test/support/capabilities/volumes/board/age-trash.ts";
import { VolumeBench, volumeName, volumeOnBoard } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { boardDiskCalls } from "../linux/board-disk-calls.ts";

const dayMs = 86_400_000;
let scratch: string;
let bench: VolumeBench;
/** A disk of 1,000 bytes, of which each directory in the trash takes 100. */
let otherBytes: number;

beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), "bramble-trash-"));
  bench = new VolumeBench(join(scratch, "volumes"));
  otherBytes = 0;
  bench.calls = {
    ...boardDiskCalls,
    space: async () => ({ device: 1, sizeBytes: 1_000, freeBytes: 1_000 - otherBytes - 100 * inTrash().length }),
    bytesIn: async () => 100,
  };
  bench.start();
});
afterEach(async () => {
  await bench.stop();
  await removeTree(scratch);
});

const inTrash = () => globSync(".trash/*/", { cwd: bench.disk }).filter((path) => !path.endsWith(".json"));
const claimsInTrash = () => bench.directories.trash.entries.map(({ note }) => note.origin?.claim);
const stateOf = (number: number, annotations = {}) =>
  bench.directories.create(volumeOnBoard(number, annotations), bench.directoryOf(number));

async function trashed(number: number, annotations: Record<string, string> = {}): Promise<string> {
  await bench.create(number, `note ${number}`, annotations);
  await bench.delete(number);
  const { trash } = await bench.until(
    "it is listed",
    ({ trash }) => trash[0]?.name === volumeName(number) && trash[0].bytes === 100,
  );
  return trash[0]?.id ?? "";
}

/** The collector has looked at the trash twice since. */
async function pass(durationMs: number): Promise<void> {
  bench.advance(durationMs);
  for (let round = 0; round < 2; round += 1) {
    await bench.until("the board has checked", () => true);
    await bench.directories.trash.removeRemains();
  }
}

it("replaced data stays beyond its time, and on a full disk, while a halted operation may need it", async () => {
  await bench.create(1, "former");
  await mkdir(join(bench.disk, "other"));
  await bench.directories.replace(bench.directoryOf(1), join(bench.disk, "other"));
  bench.volumes = [{ ...volumeOnBoard(1), status: { keepsReplacedData: true } }];
  await pass(8 * dayMs);
  otherBytes = 850;
  await pass(dayMs);
  await bench.directories.makeSpace(bench.disk, 100);
  expect(claimsInTrash()).toEqual(["data-1"]);
  bench.volumes = [volumeOnBoard(1)];
  await bench.until("it has expired", ({ trash }) => trash.length === 0);
});

describe("a volume is created once", () => {
  it("and is missing afterwards, by its marker alone, by a damaged marker, and by its object alone", async () => {
    await bench.create(1, "kept");
    await bench.until("it is reported as created", ({ created }) => created.includes(volumeName(1)));
    await rm(bench.directoryOf(1), { recursive: true });
    expect(await stateOf(1)).toBe("missing");
    await bench.until("it is reported as missing", ({ missing }) => missing[0]?.volume === volumeName(1));
    await writeFile(join(bench.disk, `.marker-${volumeName(1)}`), "\0\0\0");
    expect(await stateOf(1)).toBe("missing");
    // A new card.
    await rm(bench.disk, { recursive: true });
    expect(await stateOf(1, { "bramble.io/created": "true" })).toBe("missing");
    expect(existsSync(bench.directoryOf(1))).toBe(false);
  });

  it("gets its marker if an earlier release has made it, and again if that is damaged", async () => {
    const marker = join(bench.disk, `.marker-${volumeName(1)}`);
    await mkdir(bench.directoryOf(1), { recursive: true });
    bench.volumes = [volumeOnBoard(1)];
    await bench.until("it is reported as created", ({ created }) => created.length === 1);
    await writeFile(marker, "{");
    expect(await stateOf(1)).toBe("present");
    expect(JSON.parse(await readFile(marker, "utf8")).origin).toEqual(expect.objectContaining({ claim: "data-1" }));
  });

  it("begins empty once for each order, and keeps a directory that has come back", async () => {
    bench.order(1, "empty-1");
    await bench.until("it has begun", ({ begun }) => begun.length === 1);
    expect(await readdir(bench.directoryOf(1))).toEqual([]);
    await rm(bench.directoryOf(1), { recursive: true });
    await bench.until("it is missing again", ({ missing }) => missing.length === 1);
    await mkdir(bench.directoryOf(1));
    await writeFile(join(bench.directoryOf(1), "note"), "back");
    bench.order(1, "empty-2");
    await bench.until("it has begun", ({ begun }) => begun[0]?.id === "empty-2");
    expect(await bench.noteOf(1)).toBe("back");
  });
});

describe("the trash", () => {
  it("gives a deleted volume back to another one, only with a confirmed slice", async () => {
    const id = await trashed(1);
    expect(bench.report?.trash).toMatchObject([{ reason: "deleted", origin: { namespace: "shop", claim: "data-1" } }]);
    bench.isInStep = false;
    bench.order(2, id);
    bench.advance(8 * dayMs);
    expect(await bench.directories.create(bench.volumes[0] ?? volumeOnBoard(2), bench.directoryOf(2))).toBe("ordered");
    bench.isInStep = true;
    await bench.until("it has begun", ({ begun, trash }) => begun.length === 1 && trash.length === 0);
    expect(await bench.noteOf(2)).toBe("note 1");
    expect(await readdir(join(bench.disk, ".trash"))).toEqual([]);
  });

  it("replaces the data of a volume once its pods have ended, and takes that data in", async () => {
    const id = await trashed(1);
    await bench.create(2, "newer");
    bench.isUsed = true;
    bench.order(2, id);
    await pass(5_000);
    expect(await bench.noteOf(2)).toBe("newer");
    bench.isUsed = false;
    const { trash } = await bench.until("it is replaced", ({ trash }) => trash[0]?.reason === "replaced");
    expect(await bench.noteOf(2)).toBe("note 1");
    expect(await readFile(join(bench.disk, ".trash", `${trash[0]?.id}-${volumeName(2)}`, "note"), "utf8")).toBe(
      "newer",
    );
  });

  it("names the cause of an order that it cannot carry out, and starts nothing", async () => {
    bench.order(1, "0badf00d");
    const { begun } = await bench.until("it answers", ({ begun }) => begun.length === 1);
    expect(begun[0]?.problem).toContain("has no directory 0badf00d");
    expect(existsSync(bench.directoryOf(1))).toBe(false);
  });

  it("keeps a directory for seven days of running time, whatever the clock says", async () => {
    await trashed(1);
    await trashed(2, { "bramble.io/trash-time": "30d" });
    await pass(4 * dayMs);
    await bench.stop();
    for (const wrongMs of [365 * dayMs, -1_700_000_000_000]) {
      bench.wrongMs = wrongMs;
      bench.start();
      await pass(0);
      await pass(dayMs);
      expect(claimsInTrash()).toEqual(["data-2", "data-1"]);
      await bench.stop();
    }
    bench.start();
    await pass(0);
    await pass(dayMs);
    await expect.poll(claimsInTrash).toEqual(["data-2"]);
    await expect.poll(inTrash).toHaveLength(1);
  });

  it("ages on a board that loses its power every night, with few writes, and none once it is empty", async () => {
    let writes = 0;
    const { writeDurably } = bench.calls;
    await trashed(1, { "bramble.io/trash-time": "30h" });
    bench.calls = {
      ...bench.calls,
      async writeDurably(path, text) {
        await writeDurably(path, text);
        if (path.includes(".trash")) writes += 1;
      },
    };
    const runThirteenHours = async () => {
      writes = 0;
      bench.wrongMs += 365 * dayMs;
      bench.start();
      await pass(0);
      for (const minutes of [10, 10, 20, 40, 100, 150, 150, 150, 150]) await pass(minutes * 60_000);
    };
    for (let day = 1; day <= 2; day += 1) {
      await runThirteenHours();
      expect(claimsInTrash()).toEqual(["data-1"]);
      expect(writes).toBeLessThanOrEqual(8);
    }
    await runThirteenHours();
    await expect.poll(inTrash).toEqual([]);
    await runThirteenHours();
    expect(writes).toBe(0);
  });

  it("keeps nothing of a class with the time zero, also with paths beyond the system's limit", async () => {
    await bench.create(1, "", { "bramble.io/trash-time": "0s" });
    const nest = `cd "$0" && for _ in $(seq 25); do mkdir ${"n".repeat(200)} && cd -P nn*; done`;
    await runCommand(["bash", "-c", nest, bench.directoryOf(1)]);
    await bench.delete(1);
    await eventually("it is gone", async () => (await readdir(join(bench.disk, ".trash"))).length === 0);
    expect(bench.faults).toEqual([]);
  });

  it("makes way when the disk fills up: first what a move has left, then the oldest, whatever the clock says", async () => {
    for (const number of [1, 2, 3]) {
      bench.wrongMs -= dayMs;
      await trashed(number);
    }
    await bench.create(4, "");
    await bench.directories.moveToTrash(bench.directoryOf(4), "moved");
    bench.forget(4);
    otherBytes = 650;
    await pass(3_000);
    // Only data stays for a day, however full the disk is.
    await expect.poll(claimsInTrash).toEqual(["data-3", "data-2", "data-1"]);
    ageTrash(bench.directories.trash);
    await pass(3_000);
    await expect.poll(claimsInTrash).toEqual(["data-3", "data-2"]);
  });

  it("keeps a directory whose removal would not help, reports the lack of space, and names one that went early", async () => {
    await bench.stop();
    bench.calls = { ...bench.calls, bytesIn: async (path) => (path.endsWith(volumeName(1)) ? 1 : 100) };
    bench.start();
    otherBytes = 820;
    await bench.create(1, "small");
    await bench.delete(1);
    await pass(3_000);
    expect(bench.report).toMatchObject({ room: [{ bytes: 0 }], trash: [{ name: volumeName(1) }], removedEarly: [] });
    otherBytes = 750;
    await bench.create(2, "large");
    await bench.delete(2);
    await bench.until("it is listed", ({ trash }) => trash.length === 2);
    ageTrash(bench.directories.trash);
    await pass(3_000);
    const { removedEarly, trash } = await bench.until("it is gone", ({ removedEarly }) => removedEarly?.length === 1);
    expect(removedEarly).toMatchObject([{ origin: { namespace: "shop", claim: "data-2" } }]);
    expect(trash).toMatchObject([{ name: volumeName(1) }]);
  });

  it("keeps a directory in place while a backup reads it", async () => {
    await bench.create(1, "note");
    const reader = bench.directories.keepInPlace(bench.directoryOf(1));
    const moved = bench.directories.moveToTrash(bench.directoryOf(1), "deleted");
    await trashed(2);
    expect(claimsInTrash()).toEqual(["data-2"]);
    reader[Symbol.dispose]();
    await moved;
    expect(claimsInTrash()).toEqual(["data-1", "data-2"]);
  });

  it("makes way for data that arrives, but not for data that would not fit anyway", async () => {
    for (const number of [1, 2, 3]) await trashed(number);
    ageTrash(bench.directories.trash);
    expect(await bench.directories.makeSpace(bench.disk, 1_001)).toContain("free some space");
    expect(claimsInTrash()).toHaveLength(3);
    expect(await bench.directories.makeSpace(bench.disk, 750)).toBeUndefined();
    expect(claimsInTrash()).toEqual(["data-3"]);
  });

  it("keeps no data waiting for a slow removal, if that data fits", async () => {
    const id = await trashed(1);
    await bench.stop();
    const removal = Promise.withResolvers<void>();
    bench.calls = { ...bench.calls, removeTree: () => removal.promise };
    bench.discarded = [id];
    bench.start();
    await eventually("the removal has begun", () => inTrash()[0]?.includes("removing"));
    expect(await bench.directories.makeSpace(bench.disk, 100)).toBeUndefined();
  });

  it("lists and restores a directory whose note is damaged", async () => {
    const id = await trashed(1);
    await bench.stop();
    await writeFile(join(bench.disk, ".trash", `${id}.json`), "\0");
    bench.start();
    const { trash } = await bench.until("it is listed", ({ trash }) => trash.length === 1);
    expect(trash).toMatchObject([{ id, name: volumeName(1), keepMs: 7 * dayMs }]);
    bench.order(2, id);
    await bench.until("it has begun", ({ begun }) => begun.length === 1);
    expect(await bench.noteOf(2)).toBe("note 1");
  });

  it("takes a directory although the disk has no space for its note", async () => {
    await bench.create(1, "");
    await bench.stop();
    const writeDurably = () => Promise.reject(Object.assign(new Error("no space"), { code: "ENOSPC" }));
    bench.calls = { ...bench.calls, writeDurably };
    bench.start();
    await bench.delete(1);
    expect(claimsInTrash()).toEqual(["data-1"]);
  });

  it("is emptied on a person's order, and tells of a directory that cannot be removed", async () => {
    const ids = [await trashed(1), await trashed(2)];
    await bench.stop();
    bench.calls = { ...bench.calls, removeTree: () => Promise.reject(new Error("Input/output error")) };
    bench.discarded = ids.slice(0, 1);
    bench.start();
    await eventually("it is a fault", () => bench.faults[0]?.reason === "TrashNotEmptied");
    await bench.stop();
    bench.calls = { ...bench.calls, removeTree };
    bench.start();
    await eventually("the next process finishes it", () => inTrash().length === 1);
    expect(claimsInTrash()).toEqual(["data-2"]);
  });

  it("writes nothing but its times while nothing happens", async () => {
    const id = await trashed(1);
    await bench.create(2, "");
    await pass(60_000);
    const others = ["-not", "-name", ".trash", "-not", "-name", `${id}.json`];
    const changes = () => runCommand(["find", bench.disk, ...others, "-printf", "%p %C@\n"]);
    const before = await changes();
    await pass(6 * dayMs);
    expect(await changes()).toBe(before);
  });
});

describe("a directory that no volume names", () => {
  async function stray(): Promise<string> {
    await bench.create(1, "retained");
    bench.forget(1);
    expect((await bench.until("the board has checked", () => true)).strays).toEqual([]);
    await pass(10_000);
    expect(bench.report?.strays).toMatchObject([{ name: volumeName(1), origin: { claim: "data-1" } }]);
    return bench.report?.strays[0]?.id ?? "";
  }

  it("is reported with its former claim, stays for good, and can be adopted", async () => {
    const id = await stray();
    await pass(400 * dayMs);
    bench.order(2, id);
    await bench.until("it has begun", ({ begun, strays }) => begun.length === 1 && strays.length === 0);
    expect(await bench.noteOf(2)).toBe("retained");
  });

  it("goes to the trash when it is discarded", async () => {
    bench.discarded = [await stray()];
    const { trash } = await bench.until("it is in the trash", ({ strays }) => strays.length === 0);
    expect(trash).toMatchObject([{ reason: "discarded", origin: { claim: "data-1" } }]);
  });

  it.each(["its claim", "its path"])("is neither discarded nor adopted while a pod uses it by %s", async (way) => {
    const id = await stray();
    bench.isUsed = way === "its claim";
    bench.hostPaths = way === "its path" ? [join(bench.directoryOf(1), "sub")] : [];
    bench.discarded = [id];
    bench.order(2, id);
    const { begun, strays } = await bench.until("it answers", ({ begun }) => begun.length === 1);
    expect(begun[0]?.problem).toContain("a pod of this board uses the directory");
    expect(strays).toMatchObject([{ id, isUsed: true }]);
    expect(await bench.noteOf(1)).toBe("retained");
  });

  it("is adopted by its own volume, when that has been given to this board", async () => {
    const id = await stray();
    bench.order(1, id);
    const { begun } = await bench.until("it answers", ({ begun }) => begun.length === 1);
    expect(begun).toEqual([{ volume: volumeName(1), id }]);
    expect(await bench.noteOf(1)).toBe("retained");
  });
});

it("a new card finds the retained data on another disk once the user names that", async () => {
  const ssd = join(scratch, "ssd");
  await mkdir(join(ssd, volumeName(1)), { recursive: true });
  bench.disks = [`${ssd}/`, "relative"];
  await bench.until("the disk is read", () => true);
  bench.advance(10_000);
  const { strays } = await bench.until("the directory is listed", ({ strays }) => strays.length > 0);
  expect(strays).toMatchObject([{ name: volumeName(1), disk: ssd }]);
});

it("answers a search for data only with a report that has all stray directories", async () => {
  await bench.create(1, "newer than the restored state");
  bench.volumes = [];
  bench.search = "41";
  expect((await bench.until("it has looked", () => true)).search).toBeUndefined();
  bench.advance(10_000);
  const { strays } = await bench.until("it answers", ({ search }) => search === "41");
  expect(strays).toMatchObject([{ name: volumeName(1) }]);
  bench.search = undefined;
  await bench.until("it has nothing to answer", ({ search }) => search === undefined);
});
