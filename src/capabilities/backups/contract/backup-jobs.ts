/**
 * The backup jobs that a voter gives a board, on a stream of the type `backup`: the job is a line of JSON on channel 0,
 * its outcome a line on channel 1. Channel 2 carries the fleet's state. The end of the stream ends the job.
 *
 * A job carries the repository's credentials, so a board has them only while it works for a backup, and only in memory.
 */
import { z } from "zod";
import { encodeJsonLine, readJsonLines } from "#protocol/json-lines.ts";
import { snapshotListSchema } from "./backup-catalogue.ts";

const jobLineBytesMax = 16 * 1024 * 1024;

/** The keys of a schedule's Secret. */
export const credentialKeys = [
  "password",
  "ssh-privatekey",
  "known_hosts",
  "access-key-id",
  "secret-access-key",
  "region",
  "ca.crt",
] as const;

const repositorySchema = z.object({
  /** The repository's address, in restic's notation. */
  address: z.string(),
  /** The repository's location, as shown in messages. */
  place: z.string(),
  allowSystemDisk: z.boolean(),
  credentials: z.partialRecord(z.enum(credentialKeys), z.string()),
});
export type Repository = z.infer<typeof repositorySchema>;

/** The repository of one board. restic ignores this directory within the main one, with every kind of target. */
export function toBoardRepository(main: Repository, board: string, password: string): Repository {
  const below = (text: string) => `${text.replace(/\/+$/, "")}/board-${board}`;
  const credentials = { ...main.credentials, password };
  return { ...main, address: below(main.address), place: below(main.place), credentials };
}

const repository = repositorySchema;
const snapshot = z.string().regex(/^[0-9a-f]{8}$/);
/** A PersistentVolume, and its `spec.local.path`. */
const volume = { volume: z.string(), path: z.string() };
const labels = z.object({ host: z.string(), timeMs: z.number(), tags: z.array(z.string()) });
export type SnapshotLabels = z.infer<typeof labels>;

const claim = z.object({ namespace: z.string(), name: z.string() });
/** A path of the board, and the entry of `spec.hostPaths` that contains it. */
const chosenPath = { path: z.string(), root: z.string() };
const saving = {
  labels,
  /** The last snapshot, or null if there is none. If this is absent, restic searches for it. */
  parent: snapshot.nullish(),
  mayBeEmpty: z.boolean(),
};

const groupMemberSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("claim"), claim, ...volume, ...saving }),
  /** `claim` is set if pods mount the path through a PersistentVolumeClaim. */
  z.object({ type: z.literal("path"), ...chosenPath, claim: claim.optional(), ...saving }),
]);
export type GroupMember = z.infer<typeof groupMemberSchema>;

export const backupJobSchema = z.discriminatedUnion("type", [
  /** Removes stale locks and lists the snapshots. */
  z.object({ type: z.literal("open"), repository, mayCreate: z.boolean() }),
  /** Lists the snapshots without writing. */
  z.object({ type: z.literal("list"), repository, timeoutMs: z.number() }),
  /** Lets other boards read the repository on this board's disk, and add to it, until the stream ends. */
  z.object({ type: z.literal("serve"), repository }),
  z.object({ type: z.literal("saveClaim"), repository, ...saving, claim, ...volume, pauseMsMax: z.number() }),
  /** Saves each member as a snapshot, in one pause. With `needsAll`, any failure ends the job. */
  z.object({
    type: z.literal("saveGroup"),
    repository,
    members: z.array(groupMemberSchema),
    needsAll: z.boolean(),
    /**
     * Other boards save the rest of the application. Before and in its pause, the board writes a byte on channel 2, and the
     * leader answers with one when all boards have come that far.
     */
    isJoint: z.boolean().optional(),
    pauseMsMax: z.number(),
  }),
  /** Restores paths. Their current data is kept under a name with the number `aside`. */
  z.object({
    type: z.literal("restorePaths"),
    repository,
    /** `isUsed`: a pod mounts the path, or something in it. The leader restarts such pods afterwards. */
    paths: z.array(z.object({ ...chosenPath, snapshot, bytes: z.number(), isUsed: z.boolean() })),
    createsParents: z.boolean().optional(),
    aside: z.int(),
  }),
  /** Restores a volume. Its current data is kept under a name with the number `aside` (see `oldDataName`). */
  z.object({
    type: z.literal("restoreClaim"),
    repository,
    snapshot,
    ...volume,
    bytes: z.number(),
    aside: z.int(),
    /** The position of the saved data, from which the restored data goes on. */
    position: z.string().optional(),
    /** The current data stays in place, unless it is known to be older than the saved data. */
    keepsNewer: z.boolean().optional(),
    /**
     * Before it replaces the data, the board writes a byte on channel 2, and waits for one. It does not repeat a job that
     * has put data aside under this number.
     */
    asksFirst: z.boolean().optional(),
  }),
  z.object({ type: z.literal("saveState"), repository, labels, keys: z.string().optional() }),
  z.object({ type: z.literal("readState"), repository, snapshot }),
  /** Removes snapshots, and the data that no other snapshot needs. */
  z.object({ type: z.literal("forget"), repository, snapshots: z.array(snapshot) }),
  z.object({ type: z.literal("check"), repository, readsAll: z.boolean() }),
  /** Derives the passwords of these boards' repositories from the main one. */
  z.object({ type: z.literal("derivePasswords"), repository, boards: z.array(z.string()) }),
]);
export type BackupJob = z.infer<typeof backupJobSchema>;
export type JobOf<Type extends BackupJob["type"]> = Extract<BackupJob, { readonly type: Type }>;

const taken = { snapshot, files: z.number(), bytes: z.number(), position: z.string().optional() };
const failure = z.object({ type: z.literal("failed"), reason: z.string(), message: z.string() });
const memberOutcome = z.discriminatedUnion("type", [
  z.object({ type: z.literal("saved"), ...taken, origin: z.string().optional() }),
  failure,
  /** The member was skipped because another member failed. */
  z.object({ type: z.literal("leftOut") }),
]);

export const jobResultSchemas = {
  open: snapshotListSchema,
  list: snapshotListSchema,
  serve: z.object({ address: z.string() }),
  saveClaim: z.object({ ...taken, pausedMs: z.number() }),
  /** `hasMet`: the leader's last answer to a joint job has arrived during the pause. */
  saveGroup: z.object({ members: z.array(memberOutcome), pausedMs: z.number(), hasMet: z.boolean().optional() }),
  restorePaths: z.object({ asides: z.array(z.string()) }),
  restoreClaim: z.object({ hadData: z.boolean(), isKept: z.boolean().optional() }),
  saveState: z.object({ snapshot }),
  readState: z.object({ keys: z.string().optional() }),
  forget: z.object({}),
  check: z.object({}),
  derivePasswords: z.object({ passwords: z.array(z.string().min(1)) }),
} as const satisfies Record<BackupJob["type"], z.ZodType>;
export type JobResult<Type extends BackupJob["type"]> = z.infer<(typeof jobResultSchemas)[Type]>;

export const jobOutcomeSchema = z.discriminatedUnion("type", [
  z.object({ type: z.literal("done"), result: z.unknown() }),
  failure,
]);
export type JobOutcome = z.infer<typeof jobOutcomeSchema>;

/** A backup failure. `reason` is one word, for conditions; `message` has cause and remedy, no credentials. */
export class BackupError extends Error {
  override readonly name = "BackupError";
  readonly reason: string;
  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** Returns the `BackupError` that `work` throws, if any. */
export async function catchBackupError(work: () => Promise<unknown>): Promise<BackupError | undefined> {
  try {
    await work();
    return undefined;
  } catch (thrown) {
    if (thrown instanceof BackupError) return thrown;
    throw thrown;
  }
}

/** Resolves when the other boards of a joint job have come as far. */
export type Meet = () => Promise<void>;

export const encodeJobLine: (value: BackupJob | JobOutcome) => Uint8Array = encodeJsonLine;

/** Reads a channel to its end and returns its last JSON line, or undefined if it has none. */
export async function readJobLine(channel: AsyncIterable<Uint8Array>): Promise<unknown> {
  let last: unknown;
  for await (const line of readJsonLines(channel, jobLineBytesMax)) last = line;
  return last;
}
