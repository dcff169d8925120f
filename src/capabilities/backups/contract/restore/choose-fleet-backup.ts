/** Finds the backup of a lost fleet in a repository that other fleets have written to. Pure. */
import { formatTime } from "#api/meta/time.ts";
import { byteText } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { type Backup, chooseBackup, containsAllClaims, ownerTag, sortKeyMs } from "../backup-catalogue.ts";

const dayMs = 24 * 3_600_000;
/** Backups that end this long before those of an established fleet are its predecessor's. */
const successionMs = 7 * dayMs;
/** Less than the six days between the first and the last of the nightly backups that stay by default. */
const establishedMs = 5 * dayMs;

/**
 * Chooses the newest backup of the lost fleet. `backups` are sorted newest first. `standIns` has the authorities of the
 * fleets that the new board has founded. Throws `UsageError` if several backups may be meant.
 */
export function chooseFleetBackup(backups: readonly Backup[], standIns: readonly string[]): Backup {
  const others = backups.filter(({ authority }) => !standIns.includes(authority));
  const newest = Array.from(Map.groupBy(others, ownerTag).values()).flatMap((own) => own.slice(0, 1));
  const hasData = (backup: Backup) =>
    others.some((each) => ownerTag(each) === ownerTag(backup) && each.claims.some(({ files }) => files > 0));
  const useful = newest.some(hasData) ? newest.filter(hasData) : newest;
  const left = useful.filter((one, index) => !useful.slice(0, index).some((later) => replaces(later, one, others)));
  if (left.length <= 1) return chooseBackup(left, undefined);
  const choices = left.map((backup) => `--backup ${backup.id} (${describeBackup(backup)})`);
  throw new UsageError(
    `the repository has recent backups of several fleets or schedules, and the newest may be that of an empty start: add ${choices.join(", or ")}`,
  );
}

/** Whether the fleet has made backups for so long that it is no stand-in for a lost one. */
export function isEstablished(backups: readonly Backup[], authority: string): boolean {
  const times = backups.filter((backup) => backup.authority === authority).map(sortKeyMs);
  return Math.max(...times) - Math.min(...times) > establishedMs;
}

function replaces(later: Backup, earlier: Backup, all: readonly Backup[]): boolean {
  const isLongAfter = sortKeyMs(later) - sortKeyMs(earlier) > successionMs;
  // An empty start may come weeks after the loss.
  if (later.authority !== earlier.authority) return isLongAfter && isEstablished(all, later.authority);
  const keys = earlier.claims.map(({ claim }) => claim);
  return isLongAfter || containsAllClaims(later, keys);
}

function describeBackup({ fleet, schedule, timeMs, claims }: Backup): string {
  const size = byteText(claims.reduce((sum, { bytes }) => sum + bytes, 0));
  return toOneLine(`the fleet ${fleet} at ${formatTime(timeMs)}, with ${size} of data, by the schedule ${schedule}`);
}
