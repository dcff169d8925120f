/** One run of a schedule: the claims, then the fleet's state, then the care of the repository. */

import {
  type BackedUpClaim,
  type BackupSchedule,
  backedUpCondition,
  placeOfRepository,
  readableCondition,
} from "../api/kinds/bramble/backup-schedule.ts";
import type { PersistentVolume } from "../api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "../api/kinds/persistent-volume-claim.ts";
import { findCondition, withCondition } from "../api/meta/condition.ts";
import { formatTime } from "../api/meta/time.ts";
import { isChosen } from "../api/rules/backup/claim-backup.ts";
import { restoreFailureAnnotation, restoreRequestOf } from "../api/rules/backup/restoring.ts";
import type { TimeZone } from "../api/rules/cron-job/time-zone.ts";
import { volumeOfClaim } from "../api/rules/volumes/volume-of-claim.ts";
import type { ApiClient } from "../client/api-client.ts";
import { type ObjectCache, objectKey } from "../client/object-cache.ts";
import type { Clock } from "../lib/clock.ts";
import {
  type Backup,
  type BackupOwner,
  backupsOf,
  claimAsOf,
  claimTags,
  isOwnedBy,
  type SavedClaim,
  stateTags,
  unreadableText,
} from "../protocol/backup-catalogue.ts";
import { BackupError, type SnapshotLabels } from "../protocol/backup-jobs.ts";
import { claimsFailedReason, isCheckDue, isFailure, isRetried, notPrunedReason, type Scope } from "./plan.ts";
import type { BackupPorts } from "./ports.ts";
import { RepositorySession } from "./repository-session.ts";
import { snapshotsToForget } from "./retention.ts";
import { saveClaim } from "./save-claim.ts";

type Status = BackupSchedule["status"];

export interface RunContext {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly ports: BackupPorts;
  readonly claims: ObjectCache<PersistentVolumeClaim>;
  readonly volumes: ObjectCache<PersistentVolume>;
  readonly timeZone: TimeZone;
  /** Shows the status on the schedule while the run goes on. */
  readonly report: (status: Status) => Promise<void>;
  readonly signal: AbortSignal;
}

const listMsMax = 600_000;

export class BackupRun {
  readonly #context: RunContext;
  readonly #schedule: BackupSchedule;
  readonly #scope: Scope;
  readonly #owner: BackupOwner;
  readonly #startMs: number;
  #status: Status;

  constructor(context: RunContext, schedule: BackupSchedule, scope: Scope, startMs: number) {
    const { fleet, authority } = context.ports;
    this.#context = context;
    this.#schedule = schedule;
    this.#scope = scope;
    this.#owner = { fleet, authority, schedule: schedule.metadata.name };
    this.#startMs = startMs;
    this.#status = schedule.status;
  }

  /** Returns the schedule's new status, which has the cause of any failure. Rejects if it is aborted. */
  async run(): Promise<Status> {
    const { client, ports, signal } = this.#context;
    const failure = await failureOf(async () => {
      using session = await RepositorySession.open(client, ports, this.#schedule, signal);
      const earlier = await this.#open(session);
      const unsaved = await failureOf(() => this.#save(session, earlier));
      // Removing old backups may mend a full disk.
      if (unsaved !== undefined && unsaved.reason !== "DiskFull") throw unsaved;
      if (isCheckDue(this.#schedule, this.#scope, this.#startMs)) await this.#check(session);
      const unpruned = await failureOf(() => this.#forget(session));
      const problem = unsaved ?? this.#failedClaims() ?? (unpruned && notPruned(unpruned));
      if (problem !== undefined) throw problem;
    });
    this.#setCondition(backedUpCondition, failure, "Saved", successText(this.#status.claims ?? []));
    return { ...this.#status, running: undefined };
  }

  /** Returns the schedule's backups. */
  async #open(session: RepositorySession): Promise<Backup[]> {
    const place = placeOfRepository(this.#schedule.spec);
    await this.#step("opening the repository");
    const isNew = this.#status.repository !== place;
    const { snapshots } = (await session.tend({ type: "open", mayCreate: isNew })).result;
    // What is known of another repository says nothing about this one.
    const conditions = this.#status.conditions?.filter(({ type }) => type !== readableCondition);
    this.#status = {
      ...this.#status,
      ...(isNew && { conditions, lastCheckTime: undefined }),
      repository: place,
      board: session.keeper,
    };
    return backupsOf(snapshots).filter(isOwnedBy(this.#owner));
  }

  async #save(session: RepositorySession, earlier: readonly Backup[]): Promise<void> {
    const known = new Map(this.#status.claims?.map((entry) => [objectKey({ metadata: entry }), entry]));
    const [entries, saved]: [BackedUpClaim[], SavedClaim[]] = [[], []];
    for (const key of this.#chosenClaims().map(objectKey).sort()) {
      const isDue = this.#scope === "all" || isRetried(known.get(key)?.reason);
      const outcome = isDue ? await this.#saveClaim(session, key, earlier) : undefined;
      const entry = isDue ? outcome?.entry : known.get(key);
      if (entry !== undefined) entries.push(entry);
      if (outcome?.saved !== undefined) saved.push(outcome.saved);
    }
    if (this.#scope === "all" || saved.length > 0) {
      await this.#step("saving the fleet's state");
      const { parts, keys } = await this.#context.ports.takeState();
      const labels = this.#labels(stateTags(this.#owner, saved));
      const { snapshot } = await session.use(session.keeper, { type: "saveState", labels, keys }, parts);
      this.#status = {
        ...this.#status,
        lastBackup: snapshot,
        ...(this.#scope === "all" && { lastBackupTime: formatTime(this.#startMs) }),
      };
    }
    this.#status = { ...this.#status, claims: entries };
  }

  /** Undefined for a claim that has never had data. */
  async #saveClaim(session: RepositorySession, key: string, earlier: readonly Backup[]) {
    const { claims, volumes } = this.#context;
    // As it is now: the run may have begun hours ago.
    const claim = claims.get(key);
    if (claim === undefined || (claim.spec.volumeName === undefined && restoreRequestOf(claim) === undefined))
      return undefined;
    await this.#step(`saving the claim ${key}`);
    return saveClaim(session, {
      claim,
      volume: volumeOfClaim(claim, (name) => volumes.get(name)),
      last: claimAsOf(earlier, earlier[0]?.id ?? "", key),
      before: this.#status.claims?.find((entry) => objectKey({ metadata: entry }) === key),
      labels: this.#labels(claimTags(this.#owner, key)),
      pauseMsMax: this.#schedule.spec.maxPauseSeconds * 1_000,
    });
  }

  async #check(session: RepositorySession): Promise<void> {
    await this.#step("checking the repository");
    // Another sample could miss the damage that the last one has found.
    const readsAll = this.#isDamaged();
    const failure = await failureOf(() => session.tend({ type: "check", readsAll }));
    if (readsAll && failure !== undefined && failure.reason !== "CheckFailed") return;
    this.#setCondition(readableCondition, failure, "Checked", "the repository has passed its check");
    this.#status = { ...this.#status, lastCheckTime: formatTime(this.#startMs) };
  }

  async #forget(session: RepositorySession): Promise<void> {
    const { claims, clock, timeZone } = this.#context;
    const waiting = Array.from(claims.values()).flatMap((claim) => {
      const request = restoreRequestOf(claim);
      const isUnderWay =
        claim.spec.volumeName !== undefined && claim.metadata.annotations?.[restoreFailureAnnotation] === undefined;
      return request === undefined ? [] : [{ ...request, claim: objectKey(claim), isUnderWay }];
    });
    // The old backups may be the intact ones, and a restore that is under way takes no lock.
    if (this.#isDamaged() || waiting.some(({ isUnderWay }) => isUnderWay)) return;
    const present = await session.list(listMsMax);
    const unreadable = unreadableText(present);
    if (unreadable !== undefined) throw new BackupError("SnapshotUnreadable", unreadable);
    const snapshots = snapshotsToForget(present, {
      ...{ owner: this.#owner, keep: this.#schedule.spec.keep, nowMs: clock.nowMs(), timeZone },
      ...{ claims: this.#chosenClaims().map(objectKey), awaited: waiting },
    });
    if (snapshots.length === 0) return;
    await this.#step("removing old backups");
    await session.tend({ type: "forget", snapshots });
  }

  #failedClaims(): BackupError | undefined {
    const [first, ...others] = this.#status.claims?.filter(({ reason }) => isFailure(reason)) ?? [];
    if (first === undefined) return undefined;
    const more = others.length === 0 ? "" : ` (status.claims has ${others.length} more)`;
    return new BackupError(
      claimsFailedReason,
      `the claim ${first.namespace}/${first.name} was not saved${more}: ${first.message}`,
    );
  }

  #isDamaged(): boolean {
    return findCondition(this.#status.conditions, readableCondition)?.reason === "CheckFailed";
  }

  #chosenClaims(): PersistentVolumeClaim[] {
    return Array.from(this.#context.claims.values()).filter((claim) => isChosen(this.#schedule.spec, claim));
  }

  #labels(tags: string[]): SnapshotLabels {
    return { host: this.#owner.fleet, timeMs: this.#startMs, tags };
  }

  #step(running: string): Promise<void> {
    return this.#context.report({ ...this.#status, running });
  }

  #setCondition(type: string, failure: BackupError | undefined, reason: string, message: string): void {
    const condition =
      failure === undefined
        ? { type, status: "True" as const, reason, message }
        : { type, status: "False" as const, reason: failure.reason, message: failure.message };
    const now = formatTime(this.#context.clock.nowMs());
    this.#status = { ...this.#status, conditions: withCondition(this.#status.conditions, condition, now) };
  }
}

async function failureOf(work: () => Promise<unknown>): Promise<BackupError | undefined> {
  try {
    await work();
    return undefined;
  } catch (thrown) {
    if (thrown instanceof BackupError) return thrown;
    throw thrown;
  }
}

function notPruned({ message }: BackupError): BackupError {
  return new BackupError(notPrunedReason, `the backup was made, but old ones were not removed: ${message}`);
}

function successText(claims: readonly BackedUpClaim[]): string {
  const left = claims.filter(({ reason }) => reason !== undefined);
  const count = claims.length - left.length;
  const text = `the fleet's state and ${count} ${count === 1 ? "claim" : "claims"} are saved`;
  const [first] = left;
  if (first === undefined) return text;
  const more = left.length > 1 ? ` and ${left.length - 1} more are` : " is";
  return `${text}; ${first.namespace}/${first.name}${more} not: ${first.message}`;
}
