/** One run of a schedule: saves the claims and paths, then the fleet's state, then maintains the repository. */

import type { Namespace } from "#api/kinds/namespace.ts";
import type { Node } from "#api/kinds/node.ts";
import type { PersistentVolume } from "#api/kinds/persistent-volume.ts";
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { findCondition, isConditionTrue, withCondition } from "#api/meta/condition.ts";
import { formatTime, parseTime } from "#api/meta/time.ts";
import type { ClaimTies } from "#api/rules/applications/claim-ties.ts";
import { ownBoardOf } from "#api/rules/volumes/per-board-claims.ts";
import type { DataUsers } from "#capabilities/volumes/contract/data-users.ts";
import { restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import type { ApiClient } from "#client/api-client.ts";
import { type ObjectCache, objectKey } from "#client/object-cache.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import {
  type Backup,
  type BackupOwner,
  buildStateTags,
  buildSupplementTags,
  describeUnreadableSnapshots,
  isOwnedBy,
  parseBackups,
  parseSupplement,
  type SnapshotList,
  type Supplement,
  supplementTag,
} from "../contract/backup-catalogue.ts";
import { BackupError, catchBackupError, type SnapshotLabels } from "../contract/backup-jobs.ts";
import {
  type BackedUpBoard,
  type BackedUpSource,
  type BackupSchedule,
  backedUpCondition,
  formatRepositoryLocation,
  readableCondition,
  releasedBackupsAnnotation,
} from "../contract/backup-schedule.ts";
import { oldestAllowedMs } from "../contract/backups-since.ts";
import { isSelectedForBackup } from "../contract/claim-backup.ts";
import { findOlderBackup } from "../contract/older-backups.ts";
import { pathRestoreOrder } from "../contract/path-restore.ts";
import { readRestoreRequest } from "../contract/restoring.ts";
import {
  describeClaimOrPath,
  type Entries,
  listSavedPaths,
  statusEntriesByKey,
  toStatusLists,
} from "../contract/source-entries.ts";
import { computeOrderFields, describeSuspectTimes } from "./backup-times.ts";
import { BoardRepositories } from "./board-repositories.ts";
import { saveInTurns } from "./board-turns.ts";
import { findBackupsOfFormerData } from "./former-data.ts";
import { describePosition, GroupSaver } from "./group-saver.ts";
import { listUnsavedBoards, ownBoardOfGroup } from "./own-boards.ts";
import { isCheckDue, isDueByClock, notPrunedReason, planRun, type Scope } from "./plan.ts";
import type { BackupPorts } from "./ports.ts";
import { RepositorySession } from "./repository-session.ts";
import { planRemoval, type Removal } from "./retention.ts";
import { describeSuccessfulRun, nameSuccess, reportUnsavedExports, summarizeSaveFailures } from "./run-messages.ts";
import { listUnsavedExports, planSaveGroups, type Source, splitOffBoardless, toClaimSources } from "./sources.ts";

type Status = BackupSchedule["status"];

export interface RunContext {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly ports: BackupPorts;
  readonly claims: ObjectCache<PersistentVolumeClaim>;
  readonly volumes: ObjectCache<PersistentVolume>;
  readonly pods: DataUsers;
  readonly ties: ClaimTies;
  readonly nodes: ObjectCache<Node>;
  readonly namespaces: ObjectCache<Namespace>;
  /** Returns the current version of the schedule. */
  readonly current: () => BackupSchedule | undefined;
  /** Returns an error if a stolen board could open the repository. */
  readonly findExposure: () => BackupError | undefined;
  /** Writes the schedule's status during the run. */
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
  /** A warning that the times of some backups may be wrong. */
  #clockWarning: string | undefined;
  /** Why the repository must not get the fleet's present state. Once set, it holds for the whole run. */
  #exposure: BackupError | undefined;
  /** Set if this run has saved an earlier fleet state instead of the present one: the time of that state. */
  #stateTimeMs: number | undefined;
  /** The chosen paths that have backups, but no pod. They stay in the status, so that their next pod waits for them. */
  #unusedPaths: Entries = new Map();
  /** All backups in the repository before this run, also those of other fleets. */
  #found: readonly Backup[] = [];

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
    const failure = await catchBackupError(async () => {
      this.#exposure = this.#context.findExposure();
      // Do not create a new repository with a password that a stolen board had.
      const isNew = this.#status.repository !== formatRepositoryLocation(this.#schedule.spec);
      if (this.#exposure !== undefined && isNew) throw noBackupError(this.#exposure);
      using session = await RepositorySession.open(client, ports, this.#schedule, signal);
      const earlier = await this.#openRepository(session);
      const unsaved = await catchBackupError(() => this.#saveClaimsAndState(session, earlier));
      // Continue if the disk is full, because removing old backups may free space.
      if (unsaved !== undefined && unsaved.reason !== "DiskFull") throw unsaved;
      const isDue = isCheckDue(this.#schedule, this.#scope, this.#startMs);
      if (isDue) await this.#checkRepository(session);
      const boards = new BoardRepositories(session, this.#status.boards ?? []);
      const unpruned = await catchBackupError(async () => {
        await this.#checkBoards(session, boards, isDue);
        await this.#removeOldBackups(session, boards);
      });
      this.#setBoards(boards.addTo(this.#status.boards ?? []));
      const problem =
        unsaved ??
        summarizeSaveFailures(statusEntriesByKey(this.#status)) ??
        reportUnsavedExports(listUnsavedExports(this.#schedule.spec, [...this.#context.pods.values()])) ??
        (unpruned && pruneFailedError(unpruned));
      if (unsaved === undefined && this.#exposure !== undefined)
        throw oldStateError(this.#exposure, this.#stateTimeMs, problem);
      if (problem !== undefined) throw problem;
    });
    const success = [
      describeSuccessfulRun(statusEntriesByKey(this.#status), this.#status.boards ?? []),
      this.#clockWarning ?? [],
    ]
      .flat()
      .join("; ");
    this.#setCondition(backedUpCondition, failure, nameSuccess(statusEntriesByKey(this.#status)), success);
    return { ...this.#statusWithUnusedPaths(), running: undefined };
  }

  /** Opens the repository, or creates it at a new location. Returns the schedule's backups. */
  async #openRepository(session: RepositorySession): Promise<Backup[]> {
    const place = formatRepositoryLocation(this.#schedule.spec);
    await this.#reportStep("opening the repository");
    const isNew = this.#status.repository !== place;
    const { snapshots } = (await session.runOnRepositoryBoard({ type: "open", mayCreate: isNew })).result;
    // The check result of another repository does not apply to this one.
    const conditions = this.#status.conditions?.filter(({ type }) => type !== readableCondition);
    this.#status = {
      ...this.#status,
      ...(isNew && { conditions, lastCheckTime: undefined, boards: undefined }),
      repository: place,
      board: session.repositoryBoard,
    };
    this.#found = parseBackups(snapshots);
    return this.#found.filter(isOwnedBy(this.#owner));
  }

  async #saveClaimsAndState(session: RepositorySession, earlier: readonly Backup[]): Promise<void> {
    const known = statusEntriesByKey(this.#status);
    // Read before the claims, so that a namespace which is created again meanwhile gets nothing of the deleted one.
    const misdated = Array.from(this.#context.namespaces.values())
      .filter(({ metadata }) => oldestAllowedMs(metadata) > this.#startMs)
      .flatMap(({ metadata }) => metadata.uid ?? []);
    const { saver, keysByBoard } = await this.#saveGroups(session, earlier, known);
    const { entries, saved, groups, ownGroups, apart } = saver;
    for (const [key, entry] of entries)
      entries.set(key, { ...entry, olderBackup: this.#findOlderBackup(key, known.get(key)) });
    const boards = listUnsavedBoards(keysByBoard, entries, this.#status.boards ?? [], formatTime(this.#startMs));
    if (this.#scope === "all" || saved.length > 0) {
      await this.#reportStep("saving the fleet's state");
      const { parts, keys } = await this.#takeState(session, earlier);
      const { rekey } = this.#context.ports;
      const inMain = saved.filter(({ board }) => board === undefined);
      const inBoards = saved.filter(({ board }) => board !== undefined);
      const labels = this.#snapshotLabels(
        buildStateTags(this.#owner, inMain, {
          groups,
          apart,
          rekey,
          misdated,
          run: this.#classifyRun(earlier),
          isCatchUp: this.#scope === "rest" && inBoards.length > 0,
          missed: boards.flatMap(({ name, reason }) => (reason === undefined || this.#scope === "rest" ? [] : name)),
          stateTimeMs: this.#stateTimeMs,
          ...computeOrderFields(earlier, this.#startMs),
        }),
      );
      const { snapshot } = await session.runJob(session.repositoryBoard, { type: "saveState", labels, keys }, parts);
      if (inBoards.length > 0)
        await this.#writeSupplement(session, { backup: snapshot, claims: inBoards, groups: ownGroups }, this.#startMs);
      for (const { claim: key, position } of saved)
        entries.set(key, { ...entries.get(key), ...describePosition(snapshot, position) });
      this.#status = {
        ...this.#status,
        lastBackup: snapshot,
        ...(this.#scope === "all" && { lastBackupTime: formatTime(this.#startMs), rekey }),
      };
    }
    this.#status = { ...this.#status, ...toStatusLists(entries) };
    this.#setBoards(boards);
    const message = "no pod uses it";
    this.#unusedPaths = new Map(
      Array.from(listSavedPaths(this.#schedule.spec, earlier))
        .filter(([key]) => !entries.has(key))
        .map(([key, entry]) => [key, { ...entry, message }]),
    );
  }

  /** Looks only until the first backup of the claim or path, so that a person is asked once. */
  #findOlderBackup(key: string, known: BackedUpSource | undefined): string | undefined {
    if (known?.time !== undefined) return known.olderBackup;
    const { creationTimestamp = "" } = (this.#context.claims.get(key) ?? this.#schedule).metadata;
    return findOlderBackup(this.#found, this.#owner.authority, key, parseTime(creationTimestamp) ?? 0)?.id;
  }

  /** A retry for some claims counts as the run that it completes. */
  #classifyRun([last]: readonly Backup[]): Backup["run"] {
    if (this.#scope === "rest") return last?.run;
    return isDueByClock(this.#schedule, this.#startMs) ? "scheduled" : "extra";
  }

  #statusWithUnusedPaths(): Status {
    if (this.#unusedPaths.size === 0) return this.#status;
    return { ...this.#status, ...toStatusLists(new Map([...this.#unusedPaths, ...statusEntriesByKey(this.#status)])) };
  }

  /**
   * Returns the state to save. If a thief may open the repository, returns the state from its last backup instead of
   * the current one: claims can be restored only through a state snapshot.
   */
  async #takeState(session: RepositorySession, [last]: readonly Backup[]): ReturnType<BackupPorts["takeState"]> {
    // Check again: a theft may have been reported while the claims were saved.
    this.#exposure ??= this.#context.findExposure();
    if (this.#exposure === undefined) return this.#context.ports.takeState();
    if (last === undefined) throw noBackupError(this.#exposure);
    this.#stateTimeMs = last.stateTimeMs ?? last.timeMs;
    const { result, output } = await session.runOnRepositoryBoard({ type: "readState", snapshot: last.id });
    return { parts: output, keys: result.keys };
  }

  /** Saves the groups one by one, and then the boards' own claims, several boards at a time. */
  async #saveGroups(session: RepositorySession, earlier: readonly Backup[], known: Entries) {
    const { claims, volumes, pods, ties, nodes, clock } = this.#context;
    const volumeNamed = (name: string) => volumes.get(name);
    const objects = { claims: Array.from(claims.values()), volumeNamed, pods: Array.from(pods.values()), ties };
    const planned = Map.groupBy(planSaveGroups(this.#schedule.spec, objects), ownBoardOfGroup);
    const boards = [...planned.keys()].filter((board) => board !== undefined);
    const ownBoards = new Set([...boards, ...objects.claims.flatMap((claim) => ownBoardOf(claim) ?? [])]);
    session.expectBoards(ownBoards);
    const run = { schedule: this.#schedule, scope: this.#scope, owner: this.#owner, startMs: this.#startMs };
    const saver = new GroupSaver({ ...run, session, nodes, earlier, known, ownBoards });
    for (const group of this.#rereadGroups(planned.get(undefined))) {
      if (saver.isDue(group))
        await this.#reportStep(`saving ${group.map(({ key }) => describeClaimOrPath(key)).join(", ")}`);
      await saver.save(group);
    }
    const save = async (board: string, ended: AbortSignal) => {
      for (const group of this.#rereadGroups(planned.get(board))) await saver.saveOwn(board, group, ended);
    };
    const isConnected = (board: string) => isConditionTrue(nodes.get(board)?.status.conditions, "Ready");
    const away = boards.filter((board) => !isConnected(board));
    const due = new Set(boards.filter((board) => planned.get(board)?.some((group) => saver.isDue(group))));
    // This only carries the entries of the other boards over.
    for (const board of boards) if (!due.has(board)) await save(board, this.#context.signal);
    await saveInTurns([...due], {
      clock,
      save,
      isAwaited: () => saver.saved.length > 0 || away.some(isConnected) || this.#isWholeRunWaiting(),
      report: (step) => this.#reportStep(step),
    });
    const listKeys = (board: string) => (planned.get(board) ?? []).flat().map(({ key }) => key);
    return { saver, keysByBoard: new Map(boards.map((board) => [board, listKeys(board)])) };
  }

  #isWholeRunWaiting(): boolean {
    const { current, clock, ports } = this.#context;
    const due = planRun(current() ?? this.#schedule, undefined, epochMs(clock.now()), ports.rekey);
    return this.#scope === "rest" && due === "all";
  }

  /** Rereads each group's claims just before it is saved, because the run may have begun hours ago. */
  *#rereadGroups(groups: readonly (readonly Source[])[] = []): Iterable<Source[]> {
    const { claims, volumes } = this.#context;
    for (const planned of groups) {
      const present = planned.flatMap((source): Source[] => {
        if (source.type === "path") return [source];
        const claim = claims.get(source.key);
        return claim === undefined ? [] : toClaimSources(claim, (name) => volumes.get(name));
      });
      yield* splitOffBoardless(present);
    }
  }

  async #writeSupplement(session: RepositorySession, supplement: Supplement, timeMs: number): Promise<void> {
    const labels = { ...this.#snapshotLabels(buildSupplementTags(this.#owner, supplement)), timeMs };
    await session.runJob(session.repositoryBoard, { type: "saveState", labels });
  }

  /** A damaged repository is checked in each run, the others with the main one. */
  async #checkBoards(session: RepositorySession, boards: BoardRepositories, isDue: boolean): Promise<void> {
    const saved = [...session.openedBoards, ...listBoardsWithBackups(this.#found.filter(isOwnedBy(this.#owner)))];
    const names = new Set([...(isDue ? saved : []), ...(this.#scope === "all" ? boards.damaged : [])]);
    if (names.size === 0) return;
    await this.#reportStep("checking the boards' repositories");
    await boards.check([...names]);
  }

  async #checkRepository(session: RepositorySession): Promise<void> {
    await this.#reportStep("checking the repository");
    // Reads all data after damage was found, because another random sample could miss that damage.
    const readsAll = this.#isRepositoryDamaged();
    const failure = await catchBackupError(() => session.runOnRepositoryBoard({ type: "check", readsAll }));
    if (readsAll && failure !== undefined && failure.reason !== "CheckFailed") return;
    this.#setCondition(readableCondition, failure, "Checked", "the repository has passed its check");
    this.#status = { ...this.#status, lastCheckTime: formatTime(this.#startMs) };
  }

  async #removeOldBackups(session: RepositorySession, boards: BoardRepositories): Promise<void> {
    const { claims, clock } = this.#context;
    const waiting = Array.from(claims.values()).flatMap((claim) => {
      const request = readRestoreRequest(claim);
      const isUnderWay =
        claim.spec.volumeName !== undefined && claim.metadata.annotations?.[restoreFailureAnnotation] === undefined;
      const savedAs = { namespace: claim.metadata.namespace, name: request?.source ?? claim.metadata.name };
      return request === undefined ? [] : [{ ...request, claim: objectKey({ metadata: savedAs }), isUnderWay }];
    });
    // Remove no backups from a damaged repository, where only old ones may be intact, or during a restore, which takes
    // no lock.
    const restoresPaths = pathRestoreOrder.read(this.#context.current() ?? this.#schedule).value !== undefined;
    if (this.#isRepositoryDamaged() || restoresPaths || waiting.some(({ isUnderWay }) => isUnderWay)) return;
    const present = await session.list(listMsMax);
    const unreadable = describeUnreadableSnapshots(present);
    if (unreadable !== undefined) throw new BackupError("SnapshotUnreadable", unreadable);
    const own = parseBackups(present.snapshots).filter(isOwnedBy(this.#owner));
    const nowMs = epochMs(clock.now());
    this.#clockWarning = describeSuspectTimes(own, nowMs);
    const removal = planRemoval(present, {
      owner: this.#owner,
      keep: this.#schedule.spec.keep,
      claims: this.#listSelectedKeys(own),
      pinned: this.#pinOldDataBackups(own),
      awaited: waiting,
      damagedBoards: boards.damaged,
      nowMs,
      timeZone: this.#schedule.spec.timeZone ?? "UTC",
    });
    const left = await this.#removeFromMain(session, present, removal);
    await this.#removeFromBoards(session, boards, present, left);
  }

  /** Returns the snapshots that are left. */
  async #removeFromMain(session: RepositorySession, present: SnapshotList, removal: Removal): Promise<SnapshotList> {
    const snapshots = [...removal.snapshots];
    if (snapshots.length + removal.shortened.length === 0) return present;
    await this.#reportStep("removing old backups");
    for (const { timeMs, replaces, ...supplement } of removal.shortened) {
      const failure = await catchBackupError(() => this.#writeSupplement(session, supplement, timeMs));
      // On a full disk the longer supplement stays for now, so that the rest can free space.
      if (failure === undefined) snapshots.push(...replaces);
      else if (failure.reason !== "DiskFull") throw failure;
    }
    if (snapshots.length > 0) await session.runOnRepositoryBoard({ type: "forget", snapshots });
    return present.snapshots.some(parseSupplement) ? session.list(listMsMax) : present;
  }

  /** A board's snapshot goes only after the main repository has stopped listing it, so every listed one exists. */
  async #removeFromBoards(
    session: RepositorySession,
    boards: BoardRepositories,
    before: SnapshotList,
    after: SnapshotList,
  ) {
    const unreadable = describeUnreadableSnapshots(after);
    if (unreadable !== undefined) throw new BackupError("SnapshotUnreadable", unreadable);
    const listByBoard = ({ snapshots }: SnapshotList) => {
      const own = snapshots.filter(({ tags }) => tags?.includes(supplementTag(this.#owner)));
      const saved = own.flatMap((snapshot) => parseSupplement(snapshot)?.claims ?? []);
      const byBoard = Map.groupBy(saved, ({ board = "" }) => board);
      return new Map(Array.from(byBoard, ([board, same]) => [board, new Set(same.map(({ snapshot }) => snapshot))]));
    };
    const listed = listByBoard(before);
    const needed = listByBoard(after);
    const isWhole = this.#scope === "all";
    const changed = [...listed.keys()].filter(
      (board) => isWhole || listed.get(board)?.size !== needed.get(board)?.size,
    );
    const names = new Set([...session.openedBoards, ...changed, ...(isWhole ? boards.troubled : [])]);
    if (names.size === 0) return;
    await this.#reportStep("removing the boards' old backups");
    await boards.removeOthers(this.#owner, new Map([...names].map((board) => [board, needed.get(board) ?? new Set()])));
  }

  #setBoards(boards: BackedUpBoard[]): void {
    this.#status = { ...this.#status, boards: boards.length === 0 ? undefined : boards };
  }

  /** Returns the IDs of backups that are kept for a claim's or path's former data, and records them in the status. */
  #pinOldDataBackups(own: readonly Backup[]): string[] {
    const released = this.#schedule.metadata.annotations?.[releasedBackupsAnnotation]?.split(",") ?? [];
    const entries = new Map(statusEntriesByKey(this.#status));
    // Includes claims that do not exist: a user may have deleted a claim in order to restore it.
    const pinned = savedClaimKeys(own).flatMap((key) => {
      const former = findBackupsOfFormerData(own, key, this.#context.claims.get(key));
      const ids = former.map(({ id }) => id).filter((id) => !released.includes(id));
      const entry = entries.get(key);
      if (entry !== undefined) entries.set(key, { ...entry, formerBackups: ids.length === 0 ? undefined : ids });
      return ids;
    });
    this.#status = { ...this.#status, ...toStatusLists(entries) };
    return pinned;
  }

  #isRepositoryDamaged(): boolean {
    return findCondition(this.#status.conditions, readableCondition)?.reason === "CheckFailed";
  }

  /** Lists the keys of selected claims and paths, also unbound or unused ones: their board may be offline. */
  #listSelectedKeys(own: readonly Backup[]): string[] {
    const { spec } = this.#schedule;
    const claims = Array.from(this.#context.claims.values()).filter((claim) => isSelectedForBackup(spec, claim));
    return [...claims.map(objectKey), ...listSavedPaths(spec, own).keys()];
  }

  #snapshotLabels(tags: string[]): SnapshotLabels {
    return { host: this.#owner.fleet, timeMs: this.#startMs, tags };
  }

  #reportStep(running: string): Promise<void> {
    return this.#context.report({ ...this.#statusWithUnusedPaths(), running });
  }

  #setCondition(type: string, failure: BackupError | undefined, reason: string, message: string): void {
    const condition =
      failure === undefined
        ? { type, status: "True" as const, reason, message }
        : { type, status: "False" as const, reason: failure.reason, message: failure.message };
    const now = formatTime(this.#context.clock.now());
    this.#status = { ...this.#status, conditions: withCondition(this.#status.conditions, condition, now) };
  }
}

function noBackupError({ reason, message }: BackupError): BackupError {
  return new BackupError(reason, `no backup is made, not even of claims: ${message}`);
}

function oldStateError(
  exposure: BackupError,
  stateTimeMs: number | undefined,
  problem: BackupError | undefined,
): BackupError {
  const parts = [
    stateTimeMs !== undefined && `claims and paths are saved with the state of ${formatTime(stateTimeMs)}`,
    exposure.message,
    problem !== undefined && `also, ${problem.message}`,
  ];
  return new BackupError(exposure.reason, parts.filter((part) => part !== false).join("; "));
}

function pruneFailedError({ message }: BackupError): BackupError {
  return new BackupError(notPrunedReason, `the backup was made, but old ones were not removed: ${message}`);
}

function listBoardsWithBackups(backups: readonly Pick<Backup, "claims">[]): Set<string> {
  return new Set(backups.flatMap(({ claims }) => claims.flatMap(({ board }) => board ?? [])));
}

function savedClaimKeys(backups: readonly Backup[]): string[] {
  return Array.from(new Set(backups.flatMap(({ claims }) => claims.map(({ claim }) => claim))));
}
