/**
 * The backups in a restic repository, as its snapshots' tags describe them.
 *
 * A backup is a snapshot of the fleet's state whose tags name the snapshots of the claims. It is written last, so a claim's
 * snapshot that no backup names is a first pass, or the rest of an interrupted run.
 */
import { z } from "zod";
import { UsageError } from "../lib/errors.ts";

export const resticSnapshotSchema = z.object({
  id: z.string().regex(/^[0-9a-f]{64}$/),
  time: z.string(),
  tags: z.array(z.string()).nullish(),
});
export type ResticSnapshot = z.infer<typeof resticSnapshotSchema>;

export const snapshotListSchema = z.object({
  snapshots: z.array(resticSnapshotSchema),
  /** The IDs of further snapshots, which could not be loaded. A board of 0.6.0 does not tell. */
  unreadable: z.array(z.string()).optional(),
});
export type SnapshotList = z.infer<typeof snapshotListSchema>;

/** The cause and the remedy; undefined if no snapshot is known to be missing from the list. */
export function unreadableText({ unreadable = [] }: Pick<SnapshotList, "unreadable">): string | undefined {
  const [first] = unreadable;
  if (first === undefined) return undefined;
  const more = unreadable.length > 1 ? ` and ${unreadable.length - 1} more` : "";
  return `the snapshot ${first}${more} cannot be read: check the repository's server or disk; if \`restic snapshots\` shows damage, move the file snapshots/${first}* out of the repository`;
}

const savedClaimSchema = z.object({
  /** `<namespace>/<name>` */
  claim: z.string(),
  snapshot: z.string(),
  files: z.number(),
  bytes: z.number(),
});
export type SavedClaim = z.infer<typeof savedClaimSchema>;

const backupSchema = z.object({
  id: z.string(),
  timeMs: z.number(),
  fleet: z.string(),
  /** The first digits of the SHA-256 of the fleet's CA: a new fleet may have the name of a lost one. */
  authority: z.string(),
  schedule: z.string(),
  claims: z.array(savedClaimSchema),
});
export type Backup = z.infer<typeof backupSchema>;
export type BackupOwner = Pick<Backup, "fleet" | "authority" | "schedule">;

/** As restic shows and accepts IDs. */
export function shortId(id: string): string {
  return id.slice(0, 8);
}

/** On every snapshot that a schedule writes. No other snapshot is ever removed. */
export function ownerTag({ fleet, authority, schedule }: BackupOwner): string {
  return `bramble=${fleet}/${authority}/${schedule}`;
}

export function claimTags(owner: BackupOwner, claim: string): string[] {
  return [ownerTag(owner), `claim=${claim}`];
}

export function stateTags(owner: BackupOwner, claims: readonly SavedClaim[]): string[] {
  const held = claims.map(({ claim, snapshot, files, bytes }) => `holds=${claim}:${snapshot}:${files}:${bytes}`);
  return [ownerTag(owner), "state", ...held];
}

/** Newest first. Claims whose snapshots somebody has removed are left out. */
export function backupsOf(snapshots: readonly ResticSnapshot[]): Backup[] {
  const present = new Set(snapshots.map(({ id }) => shortId(id)));
  const backups = snapshots.flatMap(({ id, time, tags }) => {
    const matches = (pattern: RegExp) => (tags ?? []).map((tag) => pattern.exec(tag)).filter((found) => found !== null);
    const [, fleet, authority = "", schedule = ""] = matches(/^bramble=(.+)\/(.+)\/(.+)$/)[0] ?? [];
    if (fleet === undefined || tags?.includes("state") !== true) return [];
    const claims = matches(/^holds=(.+):(\w+):(\d+):(\d+)$/)
      .map(([, claim = "", snapshot = "", files, bytes]) => ({
        claim,
        snapshot,
        files: Number(files),
        bytes: Number(bytes),
      }))
      .filter(({ snapshot }) => present.has(snapshot));
    return { id: shortId(id), timeMs: Date.parse(time), fleet, authority, schedule, claims };
  });
  return backups.sort((one, other) => other.timeMs - one.timeMs);
}

export function isOwnedBy(owner: BackupOwner): (backup: Backup) => boolean {
  return (backup) => ownerTag(backup) === ownerTag(owner);
}

/** By default the newest, if all are of one fleet. Throws `UsageError`. */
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

/** The data of a claim as of the backup `id`: from that one, or the last one of its schedule before it that has the claim. */
export function claimAsOf(backups: readonly Backup[], id: string, claim: string): ClaimInBackup | undefined {
  const chosen = backups.find((backup) => backup.id === id);
  if (chosen === undefined) return undefined;
  for (const backup of backups.slice(backups.indexOf(chosen)).filter(isOwnedBy(chosen))) {
    const saved = backup.claims.find((each) => each.claim === claim);
    if (saved !== undefined) return { backup, saved };
  }
  return undefined;
}

/** POST: the administrator asks for the backups in the repository of a schedule. */
export const backupListPath = "/bramble/v1/backups/list";
export const backupListRequestSchema = z.object({ schedule: z.string().min(1) });
export const backupListSchema = z.object({
  backups: z.array(backupSchema),
  unreadable: z.array(z.string()).optional(),
});
export type BackupList = z.infer<typeof backupListSchema>;

/** POST: the administrator asks for a namespace and its objects, as a backup has them. */
export const backupObjectsPath = "/bramble/v1/backups/objects";
export const backupObjectsRequestSchema = backupListRequestSchema.extend({
  backup: z.string().regex(/^[0-9a-f]{8}$/),
  namespace: z.string().min(1),
});
