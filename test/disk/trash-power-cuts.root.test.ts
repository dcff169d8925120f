/** Directories of volumes change their names on a disk that loses what was not flushed. */
import { globSync, readFileSync } from "node:fs";
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { VolumeDirectories } from "#capabilities/volumes/board/volume-directories.ts";
import { boardDiskCalls } from "#capabilities/volumes/linux/board-disk-calls.ts";
import { runCommand } from "#platform/host/run-command.ts";
import { testDirectories } from "#test/support/capabilities/volumes/board/test-directories.ts";
import { volumeName, volumeOnBoard } from "#test/support/capabilities/volumes/board/volume-bench.ts";
import { PowerCutDisk } from "#test/support/power-cut-disk.ts";

let scratch: string;
let disk: PowerCutDisk;

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), "bramble-trash-cuts-"));
  disk = await PowerCutDisk.make(join(scratch, "disk"), "16M");
});
afterAll(async () => {
  await disk[Symbol.asyncDispose]();
  await rm(scratch, { recursive: true });
});

interface Places {
  readonly volume: string;
  readonly incoming: string;
}

const changes: Readonly<Record<string, (directories: VolumeDirectories, places: Places) => Promise<void>>> = {
  deleted: (directories, { volume }) => directories.moveToTrash(volume, "deleted"),
  replaced: (directories, { volume, incoming }) => directories.replace(volume, incoming),
};

/** Cuts the power before the flush with that number, or right after the change. Returns whether the change had ended. */
async function changeWithCut(name: string, volumes: string, flushes: number): Promise<boolean> {
  const places = { volume: join(volumes, volumeName(1)), incoming: join(volumes, `.incoming-${volumeName(1)}`) };
  for (const [note, directory] of Object.entries({ old: places.volume, new: places.incoming })) {
    await mkdir(directory, { recursive: true });
    await writeFile(join(directory, "note"), note);
  }
  await runCommand(["sync", "--file-system", volumes]);
  let left = flushes;
  const syncDirectory = async (path: string) => {
    if (left-- === 0) throw new Error("no power");
    await boardDiskCalls.syncDirectory(path);
  };
  const change = changes[name]?.(testDirectories(volumes, { calls: { ...boardDiskCalls, syncDirectory } }), places);
  const hasEnded = await change?.then(
    () => true,
    () => false,
  );
  await disk.restart();
  return hasEnded === true;
}

it.each([
  ["deleted", { volume: [], trash: ["old"] }],
  ["replaced", { volume: ["new"], trash: ["old"] }],
])("a volume that is %s is whole after a power cut at any step, and the change lasts", async (name, result) => {
  for (let flushes = 0, hasEnded = false; !hasEnded; flushes += 1) {
    const volumes = join(disk.directory, `${name}-${flushes}`);
    hasEnded = await changeWithCut(name, volumes, flushes);
    const directories = testDirectories(volumes);
    await directories.readState(volumeOnBoard(1), join(volumes, volumeName(1)));
    await directories.trash.read(volumes);
    const notesIn = (pattern: string) => globSync(join(pattern, "note")).map((path) => readFileSync(path, "utf8"));
    const found = {
      volume: notesIn(join(volumes, volumeName(1))),
      trash: directories.trash.entries.flatMap(({ path }) => notesIn(path)),
    };
    expect(hasEnded ? [result] : [result, { volume: ["old"], trash: [] }]).toContainEqual(found);
  }
});
