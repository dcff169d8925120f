/** Positions in real files. Each `boot` is a new process of the board. */
import { mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { Position } from "#api/kinds/data-position.ts";
import { seededRandom } from "#lib/random.ts";
import { comparePositions, mayReplace, stepPosition } from "../../contract/position.ts";
import type { DiskCalls } from "../disk-calls.ts";
import { DataPositions } from "./data-positions.ts";
import { createPositionFiles } from "./position-files.ts";

vi.mock("node:fs/promises", { spy: true });

const files = createPositionFiles({ writeDurably: writeFile } as unknown as DiskCalls);
let disk: string;
let directory: string;
let boots = 0;

const boot = () => new DataPositions(files, seededRandom(++boots), () => {});
const judge = (remembered: Position | undefined) => boot().judge(directory, { remembered, keepers: [] });

/** Starts a pod after each boot, while the board's slice has `remembered`. */
async function bootOften(count: number, remembered: Position | undefined, keepers: string[] = []): Promise<Position> {
  for (let done = 0; done < count; done += 1) {
    const positions = boot();
    await positions.judge(directory, { remembered, keepers });
    await positions.step(directory, { isMilestone: true });
  }
  return (await boot().read(directory)) ?? expect.unreachable();
}

beforeEach(async () => {
  disk = await mkdtemp(join(tmpdir(), "bramble-positions-"));
  directory = join(disk, "pv");
  await mkdir(directory);
});
afterEach(() => rm(disk, { recursive: true }));

it("after 50 boots without a link, a board goes on, unless it is a clone that lacks newer data", async () => {
  const ofOldBackup = await bootOften(1, undefined);
  const seen = await bootOften(20, undefined);
  const lastReported = await bootOften(1, seen);
  expect((await bootOften(50, seen)).parents).toHaveLength(12);
  for (const remembered of [ofOldBackup, seen, lastReported]) expect((await judge(remembered)).behind).toBeUndefined();
  expect((await judge(stepPosition(seen, "original"))).behind).toBe("diverged");
});

it("a position that the disk fails to read once is unknown, and is not overwritten", async () => {
  const position = await bootOften(1, undefined);
  vi.mocked(readFile).mockRejectedValueOnce(Object.assign(new Error("i/o error"), { code: "EIO" }));
  expect((await judge(position)).behind).toBe("unknown");
  expect(await judge(position)).toMatchObject({ position, behind: undefined });
});

it("a keeper's copy is updated after 30 boots of the only voter, unless that is a clone that lacks newer data", async () => {
  const copy = await bootOften(20, undefined);
  await boot().noteCopy(directory, "b2", [copy]);
  let position = copy;
  for (let done = 0; done < 30; done += 1) position = await bootOften(1, position, ["b2"]);
  expect(comparePositions(position, copy)).toBe("newer");
  expect(mayReplace(position, stepPosition(copy, "original"))).toBe(false);
  // The branch is forgotten once the keeper has got past it.
  await boot().noteCopy(directory, "b2", [position]);
  expect((await bootOften(1, position, ["b2"])).forgotten).toBe(copy.counter);
});
