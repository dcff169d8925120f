/** A board's slice on a file system that was full for a while. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { AgentSession } from "#agent/link/agent-session.ts";
import { SliceHolder } from "#agent/link/slice-holder.ts";
import { silentLogger } from "#lib/logger.ts";
import { seededRandom } from "#lib/random.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { TestVoter } from "#test/support/agent/test-voter.ts";
import { fillDisk } from "#test/support/fill-disk.ts";
import { eventually } from "#test/support/lib/eventually.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";

const cipher = boardCipher("the key of a board under test");
let disk: string;

beforeEach(() => {
  disk = mkdtempSync(join(tmpdir(), "bramble-full-slice-"));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=2m", "tmpfs", disk]);
});
afterEach(() => {
  execFileSync("umount", ["--lazy", disk]);
  rmSync(disk, { recursive: true });
});

const openStore = () => LevelSliceStore.open(join(disk, "slice"), cipher, silentLogger);

function pod(name: string): SliceObject {
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, resourceVersion: "1" },
    spec: { command: ["x".repeat(20_000)] },
  };
}

async function names(store: LevelSliceStore): Promise<readonly string[] | undefined> {
  return (await store.load())?.map(({ metadata }) => metadata.name);
}

it("does not open while there is no room, and then holds what was written last", async () => {
  const store = await openStore();
  await store.replace([pod("old")]);
  await store.change([pod("new")], []);
  await store.close();
  const filler = fillDisk(disk);
  await expect(openStore()).rejects.toThrow("No space left on device");
  rmSync(filler);
  const again = await openStore();
  expect(await names(again)).toEqual(["new", "old"]);
  await again.close();
});

it("takes changes as soon as there is room again", async () => {
  const store = await openStore();
  await store.replace([pod("first")]);
  // Space for LevelDB's log, and none for the table that it makes of it in the background.
  const filler = fillDisk(disk, 400_000);
  const written = ["first"];
  const write = async (name: string) => {
    await store.change([pod(name)], []);
    written.push(name);
  };
  const writeAll = async () => {
    for (let count = 0; count < 100; count += 1) await write(`more-${count}`);
  };
  await expect(writeAll()).rejects.toThrow("No space left on device");
  await expect(write("refused")).rejects.toThrow("No space left on device");
  rmSync(filler);
  await write("second");
  await store.close();
  const again = await openStore();
  expect(await names(again)).toEqual(expect.arrayContaining(written));
  await again.close();
});

it("a board that could not write its slice has it soon after there is room again, without a restart", async () => {
  const store = await openStore();
  const voter = new TestVoter();
  const clock = new VirtualClock();
  const slice = new SliceHolder(store);
  let refusals = 0;
  new AgentSession({
    link: voter,
    slice,
    version: "v1",
    clock,
    random: seededRandom(1),
    log: {
      ...silentLogger,
      error() {
        refusals += 1;
      },
    },
    fleetHeld: () => ({ digest: "", revisions: {} }),
    onSlice: () => {},
  });
  voter.put(pod("first"));
  voter.connect();
  await eventually("the slice came", () => slice.objects.size === 1);
  const filler = fillDisk(disk, 300_000);
  const later = Array.from({ length: 20 }, (_, count) => pod(`later-${count}`));
  for (const each of later) voter.put(each);
  await eventually("the disk is full", () => refusals > 0);
  expect(slice.objects.size).toBeLessThan(later.length);
  rmSync(filler);
  await eventually("the whole slice came", () => {
    clock.advance(1_000);
    return slice.objects.size === later.length + 1;
  });
  await store.close();
  const again = await openStore();
  expect(await names(again)).toHaveLength(later.length + 1);
  await again.close();
});
