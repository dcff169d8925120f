/** The messages about claims and paths in a schedule's condition. Pure. */

import { BackupError } from "../contract/backup-jobs.ts";
import { type BackedUpBoard, partlySavedReason } from "../contract/backup-schedule.ts";
import { parsePathKey } from "../contract/path-key.ts";
import { describeClaimOrPath, type Entries } from "../contract/source-entries.ts";
import { describeUnsavedBoards } from "./own-boards.ts";
import { boardReasons, claimsFailedReason, isFailure, isLeftOut } from "./plan.ts";

export function summarizeSaveFailures(entries: Entries): BackupError | undefined {
  const [first, ...others] = Array.from(entries).filter(([, { reason }]) => isFailure(reason));
  if (first === undefined) return undefined;
  const [key, { message }] = first;
  const more = others.length === 0 ? "" : ` (the schedule's status has ${others.length} more)`;
  return new BackupError(claimsFailedReason, `${describeClaimOrPath(key)} was not saved${more}: ${message}`);
}

export function reportUnsavedExports([first, ...others]: readonly string[]): BackupError | undefined {
  if (first === undefined) return undefined;
  const more = others.length === 0 ? "" : ` (and ${others.length} more)`;
  const remedy = "back it up on its server, and add it to the schedule's spec.exclude";
  return new BackupError(claimsFailedReason, `the NFS export ${first}${more} was not saved: ${remedy}`);
}

/** The reason of a run without a failure. */
export function nameSuccess(entries: Entries): string {
  return entries.values().some(({ reason }) => isLeftOut(reason)) ? partlySavedReason : "Saved";
}

export function describeApart(cause: string): string {
  return `its backup is not from one moment with the rest of its application, because ${cause}`;
}

export function describeSuccessfulRun(entries: Entries, boards: readonly BackedUpBoard[]): string {
  const left = Array.from(entries).filter(([, { reason }]) => reason !== undefined && !boardReasons.includes(reason));
  const saved = Array.from(entries).filter(([, { reason }]) => reason === undefined);
  const paths = saved.filter(([key]) => parsePathKey(key) !== undefined).length;
  const claims = formatCount(saved.length - paths, "claim");
  const parts = [
    `the fleet's state${paths === 0 ? ` and ${claims}` : `, ${claims} and ${formatCount(paths, "path")}`} are saved`,
    ...describeUnsavedBoards(boards),
  ];
  const [first] = left;
  if (first !== undefined)
    parts.push(`${first[0]}${left.length > 1 ? ` and ${left.length - 1} more are` : " is"} not: ${first[1].message}`);
  const apart = saved.find(([, { message }]) => message !== undefined);
  if (apart !== undefined) parts.push(`${apart[0]}: ${apart[1].message}`);
  const [key, entry] = Array.from(entries).find(([, { formerBackups }]) => formerBackups !== undefined) ?? [];
  const [former] = entry?.formerBackups ?? [];
  if (former !== undefined)
    parts.push(
      `${key} ${parsePathKey(key ?? "") === undefined ? "has begun anew" : "is a new directory, as after a restore"}, so the backup ${former} stays, with the earlier data, until you run \`bramble backup release ${former}\``,
    );
  return parts.join("; ");
}

function formatCount(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? "" : "s"}`;
}
