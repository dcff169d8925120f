/**
 * Reads backups from the tags of restic snapshots. A backup is a snapshot of the fleet's state, written last, whose
 * tags list the snapshots of the claims. A claim's snapshot that no backup lists is left from a first pass or from an
 * interrupted run.
 *
 * Snapshots in the boards' own repositories are listed by the backup's *supplement*, a further snapshot that has only
 * tags. It is replaced by a shorter one while the backup is kept for only some of its boards.
 */
import { z } from "zod";
import { UsageError } from "#lib/errors.ts";
import { memoize } from "#lib/memoize.ts";
import { percentDecode } from "#lib/percent-decode.ts";
import { claimKeyOfFormerFolder } from "#migrations/contract/former-folders.ts";

export const resticSnapshotSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{64}$/),
  time: z.string(),
  tags: z.array(z.string()).nullish(),
});
export type ResticSnapshot = z.infer<typeof resticSnapshotSchema>;

export const snapshotListSchema = z.object({
  snapshots: z.array(resticSnapshotSchema),
  /** The IDs of the snapshots that could not be loaded. */
  unreadable: z.array(z.string()),
});
export type SnapshotList = z.infer<typeof snapshotListSchema>;

/** Returns a message with cause and remedy if some snapshots are unreadable, otherwise undefined. */
export function describeUnreadableSnapshots({ unreadable = [] }: Pick<BackupList, "unreadable">): string | undefined {
  const [first] = unreadable;
  if (first === undefined) return undefined;
  const more = unreadable.length > 1 ? ` and ${unreadable.length - 1} more` : "";
  return `the snapshot ${first}${more} cannot be read: check the repository's server or disk; if \`restic snapshots\` shows damage, move the file snapshots/${first}* out of the repository`;
}

const savedClaimSchema = z.object({
  /** `<namespace>/<name>`, or for a path of a board `<board>:<path>`. */
  claim: z.string(),
  snapshot: z.string(),
  files: z.number(),
  bytes: z.number(),
  /** An ID of the data. It changes when the data is replaced, as when the claim is recreated. */
  origin: z.string().optional(),
  /** The position of a claim's data when its backup began, as `formatPosition` writes it, if it had one. */
  position: z.string().optional(),
  /** The board whose repository has the snapshot; undefined for the main repository. */
  board: z.string().optional(),
});
export type SavedClaim = z.infer<typeof savedClaimSchema>;

const backupSchema = z.object({
  id: z.string(),
  timeMs: z.number(),
  fleet: z.string(),
  /** The first digits of the SHA-256 of the fleet's first CA: a new fleet may have the name of a lost one. */
  authority: z.string(),
  schedule: z.string(),
  claims: z.array(savedClaimSchema),
  /** The groups of claims and paths that pods used together, saved or not. */
  groups: z.array(z.array(z.string())),
  /** The members of `groups` that are not from one moment with the rest, as their boards did not pause together. */
  apart: z.array(z.string()).optional(),
  /** Replaces `timeMs` for ordering, if the clock was behind the time of an earlier backup. */
  orderMs: z.number().optional(),
  /** True if the gap since the previous backup is so long that the clock may have jumped ahead. */
  isAfterLeap: z.boolean().optional(),
  /** The time of the state, if it repeats an earlier one because a stolen board could open the repository. */
  stateTimeMs: z.number().optional(),
  /** The ID of the fleet's CA at the time of the backup, if that was not its first one. */
  rekey: z.string().optional(),
  /** The UIDs of the namespaces that existed already, although a wrong clock has dated them later. */
  misdated: z.array(z.string()).optional(),
  /** `extra` if the run was not due by the clock, as after a request. Absent if the backup does not tell. */
  run: z.enum(["scheduled", "extra"]).optional(),
  /** True if it only completes an earlier run, with the own claims of boards that this has missed. */
  isCatchUp: z.boolean().optional(),
  /** The boards whose own claims the run has not all saved. Their last earlier backups stay as long as this one. */
  missed: z.array(z.string()).optional(),
});
export type Backup = z.infer<typeof backupSchema>;
export type BackupOwner = Pick<Backup, "fleet" | "authority" | "schedule">;

/** Shortens the hash of a CA to its ID. That of a fleet's first CA marks the fleet's backups. */
export function toAuthorityId(caSha256: string): string {
  return caSha256.slice(0, 16);
}

/** The short form of an ID, which restic shows and accepts. */
export function shortId(id: string): string {
  return id.slice(0, 8);
}

/** The tag on every snapshot that a schedule writes. No other snapshot is ever removed. */
export function ownerTag({ fleet, authority, schedule }: BackupOwner): string {
  return `bramble=${fleet}/${authority}/${schedule}`;
}

export function buildClaimTags(owner: BackupOwner, claim: string): string[] {
  return [ownerTag(owner), `claim=${escapeTagValue(claim)}`];
}

/** Builds the tags of a state snapshot. Claims and paths alike get a `holds` tag. */
export function buildStateTags(
  owner: BackupOwner,
  claims: readonly SavedClaim[],
  {
    groups = [],
    apart = [],
    orderMs,
    isAfterLeap,
    stateTimeMs,
    rekey,
    misdated = [],
    run,
    isCatchUp,
    missed = [],
  }: Partial<Omit<Backup, "id" | "timeMs" | "claims" | keyof BackupOwner>> = {},
): string[] {
  return [
    ownerTag(owner),
    "state",
    ...claims.map(
      ({ claim, snapshot, files, bytes }) => `holds=${escapeTagValue(claim)}:${snapshot}:${files}:${bytes}`,
    ),
    ...claims.flatMap(({ snapshot, origin }) => (origin === undefined ? [] : [`origin=${snapshot}:${origin}`])),
    ...claims.flatMap(({ snapshot, position }) => (position === undefined ? [] : [`position=${snapshot}:${position}`])),
    ...groups.map(buildGroupTag),
    ...apart.map((key) => `apart=${escapeTagValue(key)}`),
    ...(orderMs === undefined ? [] : [`order=${orderMs}`]),
    ...(isAfterLeap === true ? ["leap"] : []),
    ...(stateTimeMs === undefined ? [] : [`state-of=${stateTimeMs}`]),
    ...(rekey === undefined ? [] : [`rekey=${rekey}`]),
    ...misdated.map((uid) => `misdated=${uid}`),
    ...(run === undefined ? [] : [`run=${run}`]),
    ...(isCatchUp === true ? ["catch-up"] : []),
    ...missed.map((board) => `missed=${board}`),
  ];
}

export interface Supplement {
  /** The ID of the backup that it belongs to. */
  readonly backup: string;
  readonly claims: readonly SavedClaim[];
  /** The groups of the boards' own claims. */
  readonly groups: readonly (readonly string[])[];
}

/** A supplement lacks the owner's usual tag, under which it would count as the rest of an interrupted run. */
export function supplementTag(owner: BackupOwner): string {
  return `supplement-of-${ownerTag(owner)}`;
}

export function buildSupplementTags(owner: BackupOwner, { backup, claims, groups }: Supplement): string[] {
  const describe = ({ board, claim, snapshot, files, bytes, origin = "", position = "" }: SavedClaim) =>
    [board, snapshot, files, bytes, origin, position, escapeTagValue(claim)].join(":");
  return [
    supplementTag(owner),
    `backup=${backup}`,
    ...claims.map((saved) => `in=${describe(saved)}`),
    ...groups.map(buildGroupTag),
  ];
}

/** Returns undefined for any other snapshot. */
export const parseSupplement = memoize(({ tags }: ResticSnapshot): Supplement | undefined => {
  const [, backup] = matchTags(tags, /^backup=(\w+)$/)[0] ?? [];
  if (backup === undefined || tags?.some((tag) => tag.startsWith("supplement-of-")) !== true) return undefined;
  const claims = matchTags(tags, /^in=([a-z\d.-]+):(\w+):(\d+):(\d+):([^:]*):([^:]*):(.+)$/).map(
    ([, board, snapshot = "", files, bytes, origin, position, claim = ""]) => ({
      claim: unescapeTagValue(claim),
      snapshot,
      files: Number(files),
      bytes: Number(bytes),
      origin: origin || undefined,
      position: position || undefined,
      board,
    }),
  );
  return { backup, claims, groups: parseGroupTags(tags) };
});

function buildGroupTag(group: readonly string[]): string {
  return `together=${group.map(escapeTagValue).join("+")}`;
}

function parseGroupTags(tags: ResticSnapshot["tags"]): string[][] {
  return matchTags(tags, /^together=(.+)$/).map(([, keys = ""]) => keys.split("+").map(unescapeTagValue));
}

function matchTags(tags: ResticSnapshot["tags"], pattern: RegExp): RegExpExecArray[] {
  return (tags ?? []).map((tag) => pattern.exec(tag)).filter((found) => found !== null);
}

/** Percent-encodes separators in a tag's value, because restic splits a tag at commas. */
function escapeTagValue(key: string): string {
  return key.replaceAll(/[%,+\s]/g, encodeURIComponent);
}

function unescapeTagValue(text: string): string {
  return percentDecode(text) ?? text;
}

/** Builds the list of backups from snapshots, newest first. Omits claims whose snapshots were removed. */
export function parseBackups(snapshots: readonly ResticSnapshot[]): Backup[] {
  const present = new Set(snapshots.map(({ id }) => shortId(id)));
  // After an interrupted replacement a backup has two supplements. The longer one is still true.
  const shortestFirst = snapshots
    .flatMap((snapshot) => parseSupplement(snapshot) ?? [])
    .sort((one, other) => one.claims.length - other.claims.length);
  const supplements = new Map(shortestFirst.map((supplement) => [supplement.backup, supplement]));
  const backups = snapshots.flatMap(({ id, time, tags }): Backup[] => {
    const matches = (pattern: RegExp) => matchTags(tags, pattern);
    const [, fleet, authority = "", schedule = ""] = matches(/^bramble=(.+)\/(.+)\/(.+)$/)[0] ?? [];
    if (fleet === undefined || tags?.includes("state") !== true) return [];
    const origins = new Map(matches(/^origin=(\w+):(\w+)$/).map(([, snapshot, origin]) => [snapshot, origin]));
    const positions = new Map(matches(/^position=(\w+):(.+)$/).map(([, snapshot, position]) => [snapshot, position]));
    const held = matches(/^holds=(.+):(\w+):(\d+):(\d+)$/)
      .map(([, claim = "", snapshot = "", files, bytes]) => ({
        claim: unescapeTagValue(claim),
        snapshot,
        files: Number(files),
        bytes: Number(bytes),
        origin: origins.get(snapshot),
        position: positions.get(snapshot),
      }))
      .filter(({ snapshot }) => present.has(snapshot));
    const supplement = supplements.get(shortId(id));
    const claims = [...held, ...(supplement?.claims ?? [])];
    const groups = [...parseGroupTags(tags), ...(supplement?.groups ?? []).map((group) => [...group])];
    const apart = matches(/^apart=(.+)$/).map(([, key = ""]) => unescapeTagValue(key));
    const [, order] = matches(/^order=(\d+)$/)[0] ?? [];
    const [, stateTime] = matches(/^state-of=(\d+)$/)[0] ?? [];
    const [, rekey] = matches(/^rekey=(\w+)$/)[0] ?? [];
    const misdated = matches(/^misdated=(.+)$/).map(([, uid = ""]) => uid);
    const missed = matches(/^missed=(.+)$/).map(([, board = ""]) => board);
    const run = backupSchema.shape.run.safeParse(matches(/^run=(\w+)$/)[0]?.[1]).data;
    const backup = { id: shortId(id), timeMs: Date.parse(time), fleet, authority, schedule, claims, groups };
    return [
      {
        ...backup,
        ...(apart.length > 0 && { apart }),
        ...(order !== undefined && { orderMs: Number(order) }),
        ...(tags.includes("leap") && { isAfterLeap: true }),
        ...(stateTime !== undefined && { stateTimeMs: Number(stateTime) }),
        ...(rekey !== undefined && { rekey }),
        ...(misdated.length > 0 && { misdated }),
        ...(run !== undefined && { run }),
        ...(tags.includes("catch-up") && { isCatchUp: true }),
        ...(missed.length > 0 && { missed }),
      },
    ];
  });
  return backups.sort((one, other) => sortKeyMs(other) - sortKeyMs(one));
}

export function sortKeyMs({ orderMs, timeMs }: Backup): number {
  return orderMs ?? timeMs;
}

const indexClaims = memoize(
  (claims: Backup["claims"]) =>
    new Map([
      ...claims.map((saved) => [claimKeyOfFormerFolder(saved.claim), saved] as const),
      ...claims.map((saved) => [saved.claim, saved] as const),
    ]),
);

const indexGroups = memoize(
  ({ groups }: Backup) => new Map(groups.flatMap((group) => group.map((key) => [key, group] as const))),
);

/** For a board's own claim, this may be the path that had its data before. */
export function findSavedClaim({ claims }: Backup, key: string): SavedClaim | undefined {
  return indexClaims(claims).get(key);
}

export function containsAllClaims(backup: Backup, keys: readonly string[]): boolean {
  return keys.every((key) => findSavedClaim(backup, key) !== undefined);
}

/** The group of claims and paths in this backup that includes `key`. */
export function findGroupInBackup(backup: Backup, key: string): readonly string[] {
  return indexGroups(backup).get(key) ?? [key];
}

/** Whether the backup has saved these claims and paths in one pause. */
export function areSavedAtOneMoment(backup: Backup, keys: readonly string[]): boolean {
  const savedAs = keys.map((key) => findSavedClaim(backup, key)?.claim ?? key);
  const group = findGroupInBackup(backup, savedAs[0] ?? "");
  return keys.length < 2 || savedAs.every((key) => group.includes(key) && backup.apart?.includes(key) !== true);
}

export function isOwnedBy(owner: BackupOwner): (backup: Backup) => boolean {
  return (backup) => ownerTag(backup) === ownerTag(owner);
}

/** Returns the backup `id`; without an ID the newest, if all have the same owner. Throws `UsageError`. */
export function chooseBackup(backups: readonly Backup[], id: string | undefined): Backup {
  const chosen = id === undefined ? backups[0] : backups.find((backup) => backup.id === shortId(id).toLowerCase());
  if (chosen === undefined)
    throw new UsageError(
      `the repository has no backup${id === undefined ? "" : ` ${id}`}: see \`bramble backup list\``,
    );
  if (id !== undefined || backups.every(isOwnedBy(chosen))) return chosen;
  throw new UsageError(
    "the repository has backups of several fleets or schedules: choose one with --backup, from `bramble backup list`",
  );
}

export interface ClaimInBackup {
  readonly backup: Backup;
  readonly saved: SavedClaim;
}

/** The backup `id`, and the earlier backups of its schedule. */
export function listBackupsUpTo(backups: readonly Backup[], id: string): Backup[] {
  const chosen = backups.find((backup) => backup.id === id);
  return chosen === undefined ? [] : backups.slice(backups.indexOf(chosen)).filter(isOwnedBy(chosen));
}

/** Finds the newest backup up to `id` that saved the fleet's current state, instead of repeating an older one. */
export function findLastBackupWithOwnState(backups: readonly Backup[], id: string): Backup | undefined {
  return listBackupsUpTo(backups, id).find(({ stateTimeMs }) => stateTimeMs === undefined);
}

/** Whether a theft was reported after this backup. Then this or a later backup of the fleet contains an older state again. */
export function hasStateFromBeforeTheft(backups: readonly Backup[], backup: Backup): boolean {
  return backups
    .filter(({ fleet, authority }) => fleet === backup.fleet && authority === backup.authority)
    .some((each) => each.stateTimeMs !== undefined && sortKeyMs(each) >= sortKeyMs(backup));
}

/** Whether the fleet's newest backup shows a later CA than the state of `backup`, whose last rekey was `stateRekey`. */
export function wasRekeyedSince(backups: readonly Backup[], backup: Backup, stateRekey: string | undefined): boolean {
  const newest = backups.find(({ fleet, authority }) => fleet === backup.fleet && authority === backup.authority);
  return newest?.rekey !== undefined && newest.rekey !== stateRekey;
}

/** Lists the claims and paths that the backup's schedule has saved after the backup's state, each once. */
export function listClaimsSavedAfterState(backups: readonly Backup[], backup: Backup): string[] {
  const own = backups.filter(isOwnedBy(backup));
  const original = findLastBackupWithOwnState(own, backup.id);
  const later = original === undefined ? own : own.slice(0, own.indexOf(original));
  return Array.from(new Set(later.flatMap(({ claims }) => claims.map(({ claim }) => claim))));
}

/** Finds the claim's data in the backup `id`, or else in the latest earlier backup of the same schedule. */
export function findLastClaimBackup(backups: readonly Backup[], id: string, claim: string): ClaimInBackup | undefined {
  for (const backup of listBackupsUpTo(backups, id)) {
    const saved = findSavedClaim(backup, claim);
    if (saved !== undefined) return { backup, saved };
  }
  return undefined;
}

/** The last backup up to `id` that has the claim with all of its group, or else the last one that has the claim. */
export function findLastGroupBackup(backups: readonly Backup[], id: string, claim: string): Backup | undefined {
  const history = listBackupsUpTo(backups, id);
  // Checks groups too, so that a claim missing from the newest backups still finds its group.
  const newest = history.find(
    (backup) => findGroupInBackup(backup, claim).length > 1 || findSavedClaim(backup, claim) !== undefined,
  );
  const group = newest === undefined ? [claim] : findGroupInBackup(newest, claim);
  return history.find((backup) => containsAllClaims(backup, group)) ?? findLastClaimBackup(backups, id, claim)?.backup;
}

/** POST: the administrator asks for the backups in the repository of a schedule. */
export const backupListPath = "/bramble/v1/backups/list";
export const backupListRequestSchema = z.object({ schedule: z.string().min(1) });
export const backupListSchema = z.object({
  /** The ID with which this fleet tags its own backups. */
  authority: z.string(),
  backups: z.array(backupSchema),
  unreadable: z.array(z.string()).optional(),
});
export type BackupList = z.infer<typeof backupListSchema>;
/** Without a fleet or a schedule, no backups are one's own. */
export type ListedBackups = Omit<BackupList, "authority"> & { readonly authority?: string };

/** POST: the administrator reads a namespace and its objects from a backup. */
export const backupObjectsPath = "/bramble/v1/backups/objects";
export const backupObjectsRequestSchema = backupListRequestSchema.extend({
  backup: z.string().regex(/^[0-9a-f]{8}$/),
  namespace: z.string().min(1),
});
