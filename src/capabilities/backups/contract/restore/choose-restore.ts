/** Chooses the backup for a claim or a path, and the others that must come from the same one. Pure. */
import { formatTime } from "#api/meta/time.ts";
import { OptionNeededError } from "#capabilities/volumes/contract/claim-operations.ts";
import { byteText } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import {
  type Backup,
  chooseBackup,
  containsAllClaims,
  findGroupInBackup,
  findSavedClaim,
  listBackupsUpTo,
} from "../backup-catalogue.ts";
import type { BackupSchedule } from "../backup-schedule.ts";
import { findNamesake } from "../older-backups.ts";
import { describeClaimOrPath, statusEntriesByKey } from "../source-entries.ts";
import { describeNewerBackup } from "./newer-backup.ts";

/** A schedule, with the backups in its repository, newest first. */
export interface ScheduleBackups {
  readonly schedule: BackupSchedule;
  readonly backups: readonly Backup[];
  /** The ID that marks this fleet's own backups. */
  readonly authority: string;
}

export interface ChoiceFlags {
  /** The backup's ID; by default the newest. */
  readonly backup?: string | undefined;
  /** Restores only this claim or path, without the others that the same pods use. */
  readonly only?: boolean;
}

export interface RestoreChoice {
  readonly key: string;
  readonly schedule: string;
  readonly backup: Backup;
  /** True if another fleet has made the backup. */
  readonly isForeign: boolean;
  /** The further claims and paths that are restored. */
  readonly others: readonly string[];
  /** The claims and paths of the same pods that are not restored. */
  readonly left: readonly string[];
  /** Another backup, with the data that the claim or path had before it started again without that data. */
  readonly formerBackup: string | undefined;
  /** The warning that a later backup has only a part of the group. */
  readonly newerBackup?: string | undefined;
}

/** Chooses the backup `id`, else the schedule's newest with a wanted claim, else its newest. Throws `UsageError`. */
export function chooseScheduleBackup(
  { schedule, backups, authority }: ScheduleBackups,
  id: string | undefined,
  isWanted: (claim: string) => boolean,
): Backup {
  const own = backups.filter((backup) => backup.schedule === schedule.metadata.name && backup.authority === authority);
  const newest = own.find(({ claims }) => claims.some(({ claim }) => isWanted(claim))) ?? own[0];
  return chooseBackup(backups, id ?? newest?.id);
}

/** Chooses what is restored for the claim or path `key`. Throws `UsageError` if no backup has it. */
export function chooseRestore(
  source: ScheduleBackups,
  key: string,
  usedWith: readonly string[],
  flags: ChoiceFlags,
): RestoreChoice {
  if (flags.backup === undefined) refuseNewBeginning(source, [key, ...(flags.only === true ? [] : usedWith)]);
  const { id } = chooseScheduleBackup(source, flags.backup, (each) => each === key);
  const isFixed = flags.backup !== undefined || flags.only === true;
  const history = listBackupsUpTo(source.backups, id);
  const found = planGroupRestore(history, key, usedWith, isFixed);
  if (found === undefined) {
    const foreign = source.backups.find((each) => each.authority !== source.authority && findSavedClaim(each, key));
    const problem = `no backup up to ${id} has ${describeClaimOrPath(key)}`;
    if (foreign === undefined) throw new UsageError(`${problem}: see \`bramble backup list\``);
    throw new OptionNeededError("backup", problem, `another fleet's backup has it, so add --backup ${foreign.id}`);
  }
  const { backup, others, lacking } = found;
  const [former] = statusEntriesByKey(source.schedule.status).get(key)?.formerBackups ?? [];
  return {
    key,
    schedule: source.schedule.metadata.name,
    backup,
    isForeign: backup.authority !== source.authority,
    others: flags.only === true ? [] : others,
    left: flags.only === true ? [...others, ...lacking] : lacking,
    formerBackup: flags.backup === undefined && former !== backup.id ? former : undefined,
    newerBackup: describeNewerBackup(history, backup, [key, ...others]),
  };
}

/** Throws `UsageError` if this fleet's backups of one of the keys may have no more than an empty start. */
export function refuseNewBeginning({ schedule, backups, authority }: ScheduleBackups, keys: readonly string[]): void {
  const entries = statusEntriesByKey(schedule.status);
  for (const key of keys) {
    const id = entries.get(key)?.olderBackup;
    if (id === undefined) continue;
    const older = backups.find((backup) => backup.id === id);
    const own = backups.find((backup) => backup.authority === authority && findSavedClaim(backup, key));
    const describe = (backup: Backup) => {
      const { claim = key, bytes = 0 } = findNamesake(backup, key) ?? {};
      return `--backup ${backup.id} (${formatTime(backup.timeMs)}, ${byteText(bytes)}${claim === key ? "" : `, as ${claim}`})`;
    };
    // The users of a namespace see no backups of other fleets.
    const ofOlder = older === undefined ? `--backup ${id} (needs an administrator)` : describe(older);
    throw new OptionNeededError(
      "backup",
      `${describeClaimOrPath(key)} began anew in this fleet, and another fleet's backup has older data of that name`,
      `choose that with ${ofOlder}${own === undefined ? "" : `, or this fleet's with ${describe(own)}`}`,
    );
  }
}

interface GroupRestore {
  readonly backup: Backup;
  /** The further claims and paths that are restored. */
  readonly others: readonly string[];
  /** The claims and paths of the group that are missing from `backup`. */
  readonly lacking: readonly string[];
}

/**
 * Chooses the newest backup in `history` (newest first) that has `key` and, unless `isFixed`, its whole group.
 * `usedWith` lists the claims that pods use with `key` today. Returns undefined if no backup has `key`.
 */
function planGroupRestore(
  history: readonly Backup[],
  key: string,
  usedWith: readonly string[],
  isFixed: boolean,
): GroupRestore | undefined {
  const newest = history.find((backup) => findSavedClaim(backup, key) !== undefined);
  if (newest === undefined) return undefined;
  const group = Array.from(new Set([...findGroupInBackup(newest, key), ...usedWith])).sort();
  const everSaved = group.filter((member) => history.some((backup) => findSavedClaim(backup, member) !== undefined));
  const backup = isFixed ? newest : (history.find((each) => containsAllClaims(each, everSaved)) ?? newest);
  const others = group.filter((member) => member !== key);
  return {
    backup,
    others: others.filter((member) => findSavedClaim(backup, member) !== undefined),
    lacking: others.filter((member) => findSavedClaim(backup, member) === undefined),
  };
}
