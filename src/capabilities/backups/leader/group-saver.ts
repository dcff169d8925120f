/** Saves the groups of one run, and collects what the backup's tags and the schedule's status say about them. */

import type { Node } from "#api/kinds/node.ts";
import { formatTime } from "#api/meta/time.ts";
import { copyEmptyAnnotation } from "#capabilities/volumes/contract/copy-settings.ts";
import type { ObjectCache } from "#client/object-cache.ts";
import {
  type Backup,
  type BackupOwner,
  buildClaimTags,
  type ClaimInBackup,
  findLastClaimBackup,
  type SavedClaim,
} from "../contract/backup-catalogue.ts";
import { BackupError } from "../contract/backup-jobs.ts";
import type { BackedUpSource, BackupSchedule } from "../contract/backup-schedule.ts";
import type { Entries } from "../contract/source-entries.ts";
import { explainLeftOut, ownBoardOfflineError } from "./own-boards.ts";
import { awaitsCatchUp, isRetriableFailure, type Scope } from "./plan.ts";
import type { RepositorySession } from "./repository-session.ts";
import { describeApart } from "./run-messages.ts";
import type { GroupSave, SaveOutcome } from "./save-claim.ts";
import { type GroupOutcome, saveOnBoards } from "./save-on-boards.ts";
import type { Source } from "./sources.ts";

export interface SaveContext {
  readonly session: RepositorySession;
  readonly schedule: BackupSchedule;
  readonly scope: Scope;
  readonly owner: BackupOwner;
  readonly startMs: number;
  readonly nodes: ObjectCache<Node>;
  /** The schedule's backups, newest first. */
  readonly earlier: readonly Backup[];
  /** The entries of the status before this run. */
  readonly known: Entries;
  /** The boards that have claims of their own. They save everything into their own repositories. */
  readonly ownBoards: ReadonlySet<string>;
}

export class GroupSaver {
  readonly entries = new Map<string, BackedUpSource>();
  readonly saved: SavedClaim[] = [];
  /** The groups that were due, apart from those of the boards' own claims. */
  readonly groups: string[][] = [];
  /** The groups of the boards' own claims of which something was saved. */
  readonly ownGroups: string[][] = [];
  readonly apart: string[] = [];
  readonly #context: SaveContext;

  constructor(context: SaveContext) {
    this.#context = context;
  }

  isDue(group: readonly Source[]): boolean {
    return this.#context.scope === "all" || group.some((source) => this.#isPending(source));
  }

  /** Saves a group that has no board's own claims, if it is due. */
  async save(group: readonly Source[]): Promise<void> {
    const isDue = this.isDue(group);
    this.#record(group, isDue ? await this.#saveOnBoards(group) : { outcomes: new Map() });
    if (isDue && group.length > 1) this.groups.push(group.map(({ key }) => key));
  }

  /** Saves a group of the board's own claims, if it is due. It is no failure if the board is away. */
  async saveOwn(board: string, group: readonly Source[], signal: AbortSignal): Promise<void> {
    const { schedule, nodes } = this.#context;
    const outcomes = new Map<string, SaveOutcome>();
    for (const source of this.isDue(group) ? group : []) {
      const cause = explainLeftOut(schedule.spec, source, nodes.get(board));
      if (cause !== undefined) outcomes.set(source.key, cause);
    }
    const wanted = group.filter(({ key }) => !outcomes.has(key));
    const result = this.isDue(wanted) ? await this.#saveOnBoards(wanted, signal) : undefined;
    for (const [key, outcome] of result?.outcomes ?? [])
      outcomes.set(
        key,
        outcome instanceof BackupError && outcome.reason === "BoardAway" ? ownBoardOfflineError : outcome,
      );
    this.#record(group, { ...result, outcomes });
    if (wanted.length > 1 && outcomes.values().some((outcome) => !(outcome instanceof BackupError)))
      this.ownGroups.push(wanted.map(({ key }) => key));
  }

  /** Whether the last run has left this one for a retry. */
  #isPending({ key }: Source): boolean {
    const reason = this.#context.known.get(key)?.reason;
    return awaitsCatchUp(reason) || isRetriableFailure(reason);
  }

  #saveOnBoards(group: readonly Source[], signal?: AbortSignal): Promise<GroupOutcome> {
    const { session, schedule, scope, owner, startMs, known, ownBoards } = this.#context;
    const { spec, metadata } = schedule;
    const members = group.map((source) => {
      const parent = this.#findNewest(source.key)?.saved;
      // Fall back on the schedule's status, because the last backup may be unreadable at the moment.
      const hadFiles = (parent?.files ?? known.get(source.key)?.bytes ?? 0) > 0;
      const labels = { host: owner.fleet, timeMs: startMs, tags: buildClaimTags(owner, source.key) };
      return { source, parent, hadFiles, labels };
    });
    // A retry saves the whole group or nothing. Otherwise it would pause pods hourly and crowd out older backups.
    const failed = members.filter(({ source }) => this.#isPending(source));
    const needsAll = scope === "rest" && failed.length < members.length;
    const allowsEmptyPaths = metadata.annotations?.[copyEmptyAnnotation] === "true";
    const parts = Array.from(
      Map.groupBy(members, ({ source }) => source.board ?? ""),
      ([board, own]): GroupSave => ({
        spec,
        members: own,
        needsAll,
        allowsEmptyPaths,
        hasOwnRepository: ownBoards.has(board),
        signal,
      }),
    );
    return saveOnBoards(session, parts);
  }

  #record(group: readonly Source[], { outcomes, whyApart }: GroupOutcome): void {
    for (const { key } of group) {
      const outcome = outcomes.get(key);
      const entry = outcome === undefined ? this.#context.known.get(key) : this.#buildEntry(key, outcome);
      if (entry !== undefined) this.entries.set(key, entry);
      if (outcome === undefined || outcome instanceof BackupError) continue;
      this.saved.push(outcome.saved);
      if (whyApart === undefined) continue;
      this.apart.push(key);
      this.entries.set(key, { ...entry, message: describeApart(whyApart) });
    }
  }

  #buildEntry(key: string, outcome: SaveOutcome): BackedUpSource {
    const { known, startMs } = this.#context;
    const { formerBackups } = known.get(key) ?? {};
    if (!(outcome instanceof BackupError))
      return { time: formatTime(startMs), bytes: outcome.saved.bytes, pausedMs: outcome.pausedMs, formerBackups };
    const last = this.#findNewest(key);
    const before = last && {
      time: formatTime(last.backup.timeMs),
      bytes: last.saved.bytes,
      ...describePosition(last.backup.id, last.saved.position),
    };
    return { ...before, reason: outcome.reason, message: outcome.message, formerBackups };
  }

  #findNewest(key: string): ClaimInBackup | undefined {
    const { earlier } = this.#context;
    return findLastClaimBackup(earlier, earlier[0]?.id ?? "", key);
  }
}

/** The fields by which advice compares a claim's backup with its other data. A path has no position. */
export function describePosition(backup: string, position: string | undefined) {
  return position === undefined ? {} : { backup, position };
}
