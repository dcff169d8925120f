/** Moves a voter's damaged log and state aside, for inspection only. */

import { readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { makeDirectories } from "#agent/volumes/make-path.ts";
import { ignoreMissing } from "#lib/errors.ts";
import { syncDirectory } from "#platform/host/write-durably.ts";

const parts = ["state", "raft"] as const;

/**
 * Moves the voter's log and state to `quarantine/<time>/` and returns that path. The first and the latest such
 * directory are kept. Returns undefined if there was no log, and rejects if that cannot be determined.
 */
export async function quarantine(dataDir: string, nowMs: number): Promise<string | undefined> {
  if (!(await hasLogSegments(join(dataDir, "raft")))) {
    for (const part of parts) await rm(join(dataDir, part), { recursive: true, force: true });
    return undefined;
  }
  const all = join(dataDir, "quarantine");
  await makeDirectories(all, 0o700);
  const earlier = (await readdir(all)).sort();
  let name = new Date(nowMs).toISOString().replaceAll(":", "-");
  // A board without a real-time clock may start with the same time at every boot.
  while (earlier.includes(name)) name += "+";
  const place = join(all, name);
  await makeDirectories(place, 0o700);
  // Move the log last: while it is still there, the next start repeats the quarantine.
  for (const part of parts) {
    await rename(join(dataDir, part), join(place, part)).catch(ignoreMissing);
  }
  for (const directory of [place, all, dataDir]) await syncDirectory(directory);
  // Keep the oldest directory, which may hold the fleet's only data. Later ones may be leftovers of restore attempts.
  for (const between of earlier.slice(1)) await rm(join(all, between), { recursive: true, force: true });
  return place;
}

async function hasLogSegments(directory: string): Promise<boolean> {
  const names = (await readdir(directory).catch(ignoreMissing)) ?? [];
  return names.some((name) => name.endsWith(".segment"));
}
