/** Decides which snapshots a repository no longer needs. Pure. */

import { zonedTime } from "#api/rules/cron-job/time-zone.ts";
import { sameJson } from "#lib/same-json.ts";
import {
  type Backup,
  type BackupOwner,
  containsAllClaims,
  findLastBackupWithOwnState,
  findLastClaimBackup,
  findLastGroupBackup,
  isOwnedBy,
  ownerTag,
  parseBackups,
  parseSupplement,
  type ResticSnapshot,
  type SnapshotList,
  type Supplement,
  shortId,
  supplementTag,
} from "../contract/backup-catalogue.ts";
import type { BackupScheduleSpec } from "../contract/backup-schedule.ts";
import { backupsWithSuspectTime } from "./backup-times.ts";

export interface Retention {
  readonly owner: BackupOwner;
  readonly keep: BackupScheduleSpec["keep"];
  /** The keys of the chosen claims and paths. */
  readonly claims: readonly string[];
  /** The IDs of backups that must never expire. */
  readonly pinned: readonly string[];
  /** The claims that wait for a restore, each with its requested backup. */
  readonly awaited: readonly { readonly claim: string; readonly backup: string }[];
  /** The boards whose repositories are damaged. All their backups stay, because only old ones may be intact. */
  readonly damagedBoards?: readonly string[];
  readonly nowMs: number;
  readonly timeZone: string;
}

export interface Removal {
  /** The snapshots of the main repository to delete. */
  readonly snapshots: readonly string[];
  /** Supplements to write. Once one is written, the snapshots that it `replaces` can be deleted too. */
  readonly shortened: readonly (Supplement & { readonly timeMs: number; readonly replaces: readonly string[] })[];
}

/**
 * Decides what to delete. Retention applies to each claim and group separately, so failed runs do not expire good
 * backups. Backups whose times may be wrong are kept, and not counted. Nothing is deleted while a snapshot is
 * unreadable, because it may be a backup that refers to other snapshots.
 */
export function planRemoval({ snapshots, unreadable }: SnapshotList, retention: Retention): Removal {
  if (unreadable.length > 0) return { snapshots: [], shortened: [] };
  const { owner } = retention;
  const all = parseBackups(snapshots);
  const own = all.filter(isOwnedBy(owner));
  const kept = findKeptKeys(all, own, retention);
  const needed = new Set(
    own
      .filter(({ id }) => kept.has(id))
      .flatMap(({ id, claims }) => [id, ...claims.flatMap(({ snapshot, board }) => (board ? [] : snapshot))]),
  );
  const tagged = (tag: string) => snapshots.filter(({ tags }) => tags?.includes(tag));
  const supplements = Map.groupBy(tagged(supplementTag(owner)), (snapshot) => parseSupplement(snapshot)?.backup);
  const removals = Array.from(supplements, ([backup = "", same]) => shortenSupplement(same, kept.get(backup)));
  return {
    snapshots: [
      ...tagged(ownerTag(owner))
        .map(({ id }) => shortId(id))
        .filter((id) => !needed.has(id)),
      ...removals.flatMap((removal) => removal.snapshots),
    ],
    shortened: removals.flatMap((removal) => removal.shortened),
  };
}

/** Returns the IDs of the backups that stay, each with the keys that it stays for. */
function findKeptKeys(all: readonly Backup[], own: readonly Backup[], retention: Retention) {
  const { awaited, nowMs, damagedBoards = [] } = retention;
  const chosen = new Set(retention.claims);
  const doubted = backupsWithSuspectTime(own, nowMs);
  const past = own.filter((backup) => !doubted.includes(backup));
  const kept = new Map<string, Set<string>>();
  const keep = ({ id }: Backup, keys: readonly string[]) => {
    const known = kept.getOrInsertComputed(id, () => new Set());
    for (const key of keys) known.add(key);
  };
  const keysOf = (claims: Backup["claims"]) => claims.map(({ claim }) => claim);
  const pinned = new Set([...retention.pinned, ...awaited.map(({ backup }) => backup)]);
  const whole = [...doubted, ...backupsOfRepeatedState(own), ...runsToKeep(past, retention)];
  for (const backup of new Set([...whole, ...own.filter(({ id }) => pinned.has(id))]))
    keep(backup, keysOf(backup.claims));
  // Otherwise a board that was dead for long would lose its last backup as soon as it is removed with its claims.
  const lastOfBoard = new Map<string | undefined, { readonly backup: Backup; readonly keys: readonly string[] }>();
  for (const backup of own.toReversed()) {
    const standIns = whole.includes(backup) ? backup.missed?.flatMap((board) => lastOfBoard.get(board) ?? []) : [];
    for (const last of standIns ?? []) keep(last.backup, last.keys);
    for (const [board, claims] of Map.groupBy(backup.claims, (saved) => saved.board))
      lastOfBoard.set(board, { backup, keys: keysOf(claims) });
  }
  for (const { backup, claim } of awaited) {
    const found = findLastClaimBackup(all, backup, claim);
    if (found !== undefined) keep(found.backup, [claim]);
  }
  for (const backup of own) {
    const doubtful = backup.claims.filter(({ board = "" }) => damagedBoards.includes(board));
    if (doubtful.length > 0) keep(backup, keysOf(doubtful));
  }
  const groups = new Map(own.flatMap(({ groups }) => groups).map((group) => [group.join(), group]));
  const chosenGroups = Array.from(groups.values(), (group) => group.filter((key) => chosen.has(key)));
  const histories = [...retention.claims.map((claim) => [claim]), ...chosenGroups]
    .filter((keys) => keys.length > 0)
    .map((keys) => ({ keys, history: past.filter((backup) => containsAllClaims(backup, keys)) }));
  // Most claims have the same history, and the rules are slow.
  for (const same of Map.groupBy(histories, ({ history }) => history.map(({ id }) => id).join()).values()) {
    const keys = same.flatMap((each) => each.keys);
    for (const backup of backupsToKeep(same[0]?.history ?? [], retention)) keep(backup, keys);
  }
  return kept;
}

/** Applies the rules to whole runs. A catch-up stays as long as the run that it completes, and pushes out no other. */
function runsToKeep(past: readonly Backup[], retention: Retention): Backup[] {
  const runs = past.filter(({ isCatchUp }) => isCatchUp !== true);
  const kept = new Set(backupsToKeep(runs, retention));
  let staysWithRun = runs.length === 0;
  return past.toReversed().filter((backup) => {
    if (backup.isCatchUp !== true) staysWithRun = kept.has(backup);
    return staysWithRun;
  });
}

/** Reduces the supplements of one backup to a single one with the `kept` keys, so that no board keeps data for another. */
function shortenSupplement(same: readonly ResticSnapshot[], kept: ReadonlySet<string> | undefined): Removal {
  const sizeOf = (snapshot: ResticSnapshot) => parseSupplement(snapshot)?.claims.length ?? 0;
  const [longest] = same.toSorted((one, other) => sizeOf(other) - sizeOf(one));
  const supplement = longest && parseSupplement(longest);
  const ids = same.map(({ id }) => shortId(id));
  const isKept = (key: string) => kept?.has(key) === true;
  const claims = supplement?.claims.filter(({ claim }) => isKept(claim)) ?? [];
  if (longest === undefined || supplement === undefined || claims.length === 0)
    return { snapshots: ids, shortened: [] };
  const fitting = same.find((snapshot) => sameJson(parseSupplement(snapshot)?.claims, claims));
  if (fitting !== undefined) return { snapshots: ids.filter((id) => id !== shortId(fitting.id)), shortened: [] };
  const groups = supplement.groups.filter((group) => group.some(isKept));
  const timeMs = Date.parse(longest.time);
  return { snapshots: [], shortened: [{ backup: supplement.backup, claims, groups, timeMs, replaces: ids }] };
}

/** If the newest backup holds an older fleet state again, lists the backups needed to restore the fleet to that time. */
function backupsOfRepeatedState(own: readonly Backup[]): Backup[] {
  const [newest] = own;
  const original = newest?.stateTimeMs === undefined ? undefined : findLastBackupWithOwnState(own, newest.id);
  if (original === undefined) return [];
  const keys = new Set(own.flatMap(({ claims }) => claims.map(({ claim }) => claim)));
  return [original, ...Array.from(keys).flatMap((key) => findLastGroupBackup(own, original.id, key) ?? [])];
}

/**
 * Lists the backups that stay of `history`, which is sorted newest first. The rules apply to all of them, and again
 * without the extra ones, so that those push out no scheduled backup.
 */
function backupsToKeep(history: readonly Backup[], retention: Retention): Backup[] {
  const { last } = retention.keep;
  const regular = history.filter(({ run }) => run !== "extra");
  const unknown = regular.filter(({ run }) => run === undefined);
  // A backup that does not tell its run may be the only scheduled one, so those stay until all have successors.
  const areReplaced = regular.length - unknown.length >= last;
  return [
    ...applyRules(history, retention),
    ...applyRules(regular, retention),
    ...(areReplaced ? [] : unknown.slice(0, last)),
  ];
}

function applyRules(history: readonly Backup[], { keep, timeZone }: Retention): Backup[] {
  // Sorts by timestamp, so that a wrongly dated backup can displace others only in its own day, week or month.
  const byTime = history.toSorted((one, other) => other.timeMs - one.timeMs);
  const lastOfEach = (count: number | undefined, periodOf: (day: Temporal.PlainDate) => string) => {
    const periods = Map.groupBy(byTime, ({ timeMs }) => periodOf(zonedTime(timeMs, timeZone).toPlainDate()));
    return Array.from(periods.values())
      .slice(0, count ?? 0)
      .flatMap((backups) => backups.slice(0, 1));
  };
  return [
    ...history.slice(0, keep.last),
    ...lastOfEach(keep.daily, (day) => day.toString()),
    ...lastOfEach(keep.weekly, (day) => `${day.yearOfWeek} ${day.weekOfYear}`),
    ...lastOfEach(keep.monthly, (day) => `${day.year} ${day.month}`),
  ];
}
