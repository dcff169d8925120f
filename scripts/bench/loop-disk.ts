/** An ext4 file system on a loop device of its own, whose counters say what reached the device, journal and all. */
import { mkdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { type RunCommand, runCommand } from "#platform/host/run-command.ts";
import { leaves } from "./leftovers.ts";

const bytesPerSector = 512;

export interface LoopDisk {
  readonly directory: string;
  /** Written since the disk was made, after everything that still waits in memory. */
  bytesWritten(): Promise<number>;
  remove(): Promise<void>;
}

/** Needs root. `run` carries out its commands, on a board of a lab if it is that board's. */
export async function makeLoopDisk(place: string, name: string, run: RunCommand = runCommand): Promise<LoopDisk> {
  const image = join(place, `${name}.img`);
  const directory = join(place, name);
  mkdirSync(directory, { recursive: true });
  await run(["fallocate", "-l", "3G", image]);
  await run(["mkfs.ext4", "-q", "-F", "-E", "nodiscard,lazy_itable_init=0,lazy_journal_init=0", image]);
  const device = (await run(["losetup", "--find", "--show", "--direct-io=on", image])).trim();
  await run(["mount", device, directory]);
  // From now on the device goes with its last use.
  await run(["losetup", "--detach", device]);
  const remove = async () => {
    // Lazily, as those who were just killed may still be on their way out.
    await run(["umount", "--lazy", directory]);
    rmSync(image);
  };
  const removed = leaves(remove);
  return {
    directory,
    bytesWritten: () => bytesWrittenTo(directory, run),
    async remove() {
      await remove();
      removed();
    },
  };
}

/** What the device that is mounted at `directory` has got, after everything that still waits in memory. */
export async function bytesWrittenTo(directory: string, run: RunCommand = runCommand): Promise<number> {
  await run(["sync", "--file-system", directory]);
  const device = (await run(["mountpoint", "--fs-devno", directory])).trim();
  const fields = readFileSync(`/sys/dev/block/${device}/stat`, "utf8").trim().split(/\s+/);
  return Number(fields[6]) * bytesPerSector;
}
