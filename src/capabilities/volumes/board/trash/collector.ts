/** Empties the trash: when a directory expires, when a user asks for it, and when a disk needs space. */
import { isBelowFreeSpaceReserve } from "#agent/disk/free-space.ts";
import { type Clock, msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import type { VolumeDirectories } from "../volume-directories.ts";
import { isExpired, isSaveDue } from "./plan.ts";

const checkMs = 2 * pulseMs;

export interface CollectorOptions {
  readonly directories: Pick<VolumeDirectories, "trash" | "calls">;
  readonly clock: Clock;
  readonly log: Logger;
  /** The IDs that a user has asked to remove. */
  readonly discarded: () => readonly string[];
}

export function trashCleanerPart({ directories: { trash, calls }, clock, log, discarded }: CollectorOptions): Part {
  const startMs = clock.monotonicMs();
  let savedMs = 0;

  async function saveTimesIfDue(): Promise<void> {
    const nowMs = clock.monotonicMs() - startMs;
    if (!isSaveDue(savedMs, nowMs)) return;
    savedMs = nowMs;
    await trash.saveTimes(log);
  }

  async function freeReservedSpace(disk: string): Promise<void> {
    const space = await calls
      .requireAnswer(disk)
      .then(() => calls.space(disk))
      .catch(() => undefined);
    // The trash of an unavailable disk is left alone.
    if (space !== undefined && isBelowFreeSpaceReserve(space))
      await trash.removeWhile(space.device, isBelowFreeSpaceReserve);
  }

  return {
    name: "trash",
    failure: {
      reason: "TrashNotEmptied",
      message: "the board cannot remove a directory from its trash",
      remedy: "see `bramble volume trash list`, and dmesg on the board",
      condition: "Degraded",
    },
    // No time limit, because removing a million files takes long on an SD card.
    reconcileMsMax: Number.POSITIVE_INFINITY,
    async reconcile() {
      const failures: unknown[] = [];
      const attempt = (work: Promise<void>) => work.catch((thrown: unknown) => failures.push(thrown));
      await attempt(trash.removeRemains());
      for (const entry of trash.entriesAndFiles) {
        if (discarded().includes(entry.id)) await attempt(trash.remove(entry.id, "emptied"));
        else if (isExpired(entry, clock.monotonicMs())) await attempt(trash.remove(entry.id, "expired"));
      }
      for (const disk of new Set(trash.entriesAndFiles.map((entry) => entry.disk)))
        await attempt(freeReservedSpace(disk));
      await saveTimesIfDue();
      if (failures.length > 0) throw failures[0];
      return { againMs: trash.entriesAndFiles.length === 0 ? undefined : msUntilNextInterval(clock, checkMs) };
    },
  };
}
