/** A volume and the place of its copy in a directory of their own, for one test. */
import { mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished } from "vitest";
import type { CopyFailure } from "#capabilities/volumes/board/transfer/copy-error.ts";
import { BlockCopier } from "#capabilities/volumes/linux/copier/block-copier.ts";
import type { Clock } from "#lib/clock.ts";
import { fleetDate } from "#lib/dates.ts";
import { runLongCommand } from "#platform/host/run-command.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { type CopyOptions, copy, tryCopy } from "./loopback-copy.ts";

/** By this clock a pass takes no time. The copier repeats slow passes and omits their pause, which a busy machine must not cause. */
export const steadyClock: Clock = { ...systemClock, monotonicMs: () => 0 };
/** By this clock every file is old, so its stamp is trusted. */
export const laterClock: Clock = { ...steadyClock, now: () => fleetDate(Date.now() + 60_000) };

/** A command that fills a file with bytes that cannot be compressed. */
export const noise = (bytes: number, file: string) => `head -c ${bytes} /dev/urandom >${file}`;
/** A command that changes one block of a file. */
export const overwrite = (file: string, block: number, from = "urandom") =>
  `dd if=/dev/${from} of=${file} bs=4096 seek=${block} count=1 conv=notrunc status=none`;

/** Prints everything that a copy preserves, except extended attributes. Names with one inode share a line. */
const description = String.raw`cd "$1"
  find . -printf '%p %y %m %U:%G %T@ %l\n' | sort | cat -v
  find . -type f -printf '%p %s\n' | sort | cat -v
  find . -type f -size -100M -exec cksum {} + | sort | cat -v
  find . -type f -printf '%p\t%i\n' | sort | awk -F '\t' '{ n[$2] = n[$2] " " $1 } END { for (i in n) print n[i] }' | sort | cat -v`;

export function describeTree(directory: string): Promise<string> {
  return runLongCommand(["sh", "-ec", description, "sh", directory]);
}

interface FixtureOptions {
  readonly clock?: Clock;
  /** The parent directories of the volume and the place, if they are to be on other disks. */
  readonly from?: string;
  readonly to?: string;
}

export function copyFixture({ clock = steadyClock, from, to }: FixtureOptions = {}) {
  // Debian 13's /tmp is a tmpfs, whose times the copier does not trust.
  const directory = mkdtempSync("/var/tmp/bramble-copy-");
  onTestFinished(async () => void (await runLongCommand(["rm", "-rf", directory])));
  const volume = join(from ?? directory, "volume");
  const place = join(to ?? directory, "place");
  mkdirSync(volume);
  const copier = new BlockCopier(clock, join(directory, "scratch"));
  const files = join(place, "files");
  return {
    directory,
    volume,
    place,
    files,
    copier,
    /** Runs a script in the volume. */
    run: (script: string) => runLongCommand(["bash", "-ec", `cd "$0"; ${script}`, volume]),
    copy: (options?: CopyOptions) => copy(copier, volume, place, options),
    async expectEqual() {
      expect(await describeTree(files)).toBe(await describeTree(volume));
    },
    /** Both boards must name the cause, and the last complete copy must stay. */
    async expectFailure(reason: CopyFailure, words: string, options?: CopyOptions) {
      const before = [await describeTree(files), await copier.open(place)];
      const failure = { reason: expect.objectContaining({ reason, message: expect.stringContaining(words) }) };
      expect(await tryCopy(copier, volume, place, options)).toMatchObject({ sent: failure, received: failure });
      expect([await describeTree(files), await copier.open(place)]).toEqual(before);
    },
  };
}
