/** The positions in a board's report, and through its trash. */
import { mkdir, mkdtemp, rename } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { removeTree } from "#platform/host/volumes/remove-tree.ts";
import { VolumeBench } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { copyPrefix } from "../../contract/directory-names.ts";
import { beginLineage, comparePositions, isAhead, stepPosition } from "../../contract/position.ts";
import { findStrays } from "../find-strays.ts";
import { chooseForRemoval } from "../trash/plan.ts";

let scratch: string;
let bench: VolumeBench;
let first: Position;

function remember(position: Position | undefined): void {
  bench.volumes = bench.volumes.map((volume) => ({ ...volume, status: { position } }));
}

beforeEach(async () => {
  scratch = await mkdtemp(join(tmpdir(), "bramble-positions-"));
  bench = new VolumeBench(join(scratch, "volumes"));
  bench.start();
  await bench.create(1, "kept");
  const { positions } = await bench.until("it is reported", (report) => report.positions.length === 1);
  first = positions[0]?.position ?? beginLineage("none");
});
afterEach(async () => {
  await bench.stop();
  await removeTree(scratch);
});

it("a position is reported until the fleet remembers it, and again after a backup, but not after a pass", async () => {
  remember(first);
  await bench.directories.positions.step(bench.directoryOf(1), { isMilestone: false });
  expect((await bench.until("the board has checked", () => true)).positions).toEqual([]);
  await bench.directories.countStep(bench.directoryOf(1));
  await bench.until("it is reported", ({ positions }) => positions[0]?.position?.counter === first.counter + 2);
});

it("a directory that is behind is chosen by its reported ID, and keeps its files", async () => {
  const lost = stepPosition(first, "lost");
  remember(lost);
  const behind = await bench.until("it is behind", ({ positions }) => positions[0]?.behind === "older");
  bench.order(1, behind.positions[0]?.id ?? "");
  remember(lost);
  const { positions } = await bench.until("it is chosen", ({ begun }) => begun.length === 1);
  expect([positions[0]?.behind, isAhead(positions[0]?.position, lost)]).toEqual([undefined, true]);
  expect(await bench.noteOf(1)).toBe("kept");
});

it("data keeps its position in the trash, and returns with it", async () => {
  await bench.delete(1);
  const { trash } = await bench.until("it is in the trash", (report) => report.trash.length === 1);
  expect(comparePositions(trash[0]?.position, first)).toBe("same");
  bench.order(2, trash[0]?.id ?? "");
  const { positions } = await bench.until("it is back", ({ begun }) => begun.length === 1);
  expect(comparePositions(positions[0]?.position, first)).toBe("same");
});

it("a standby's copy keeps its position if the board looks for strays while it becomes the volume", async () => {
  const { positions } = bench.directories;
  const disk = join(scratch, "standby");
  const name = basename(bench.directoryOf(1));
  const files = join(disk, `${copyPrefix}${name}`, "files");
  await mkdir(files, { recursive: true });
  await positions.expectData(join(disk, name), first, { isPromoted: true });
  await findStrays(disk, "standby", bench.volumes, positions);
  await rename(files, join(disk, name));
  const { behind } = await positions.judge(join(disk, name), { remembered: first, keepers: [] });
  expect(behind).toBeUndefined();
});

it("the trash gives up an older state before a newer one that came earlier", () => {
  const entries = [stepPosition(first, "later"), first].map((position, number) => ({
    id: position.mark,
    disk: "",
    path: "",
    note: { name: "pv", reason: "replaced", position, number, keptMs: 0, keepMs: 1 },
    isNoteDamaged: false,
    seenMs: 0,
  }));
  const space = { device: 1, sizeBytes: 1_000, freeBytes: 0 };
  expect(chooseForRemoval(entries, { space, isShort: ({ freeBytes }) => freeBytes < 1, bytes: 0 }, 0)?.id).toBe(
    first.mark,
  );
});
