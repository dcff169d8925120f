/** Checks the boards' repositories, and removes their old snapshots. A failure concerns only its own board. */

import { inParallel } from "#lib/in-parallel.ts";
import {
  type BackupOwner,
  describeUnreadableSnapshots,
  ownerTag,
  type SnapshotList,
  shortId,
} from "../contract/backup-catalogue.ts";
import { BackupError, catchBackupError } from "../contract/backup-jobs.ts";
import { type BackedUpBoard, unfinishedReason } from "../contract/backup-schedule.ts";
import { type RepositorySession, repositoryJobsMax } from "./repository-session.ts";

type Finding = Pick<BackedUpBoard, "repositoryProblem" | "isDamaged">;

/** What is known about the boards' repositories during one run. */
export class BoardRepositories {
  readonly #session: RepositorySession;
  readonly #findings: Map<string, Finding>;
  /** The boards whose check has failed in this run. */
  readonly #unchecked = new Set<string>();
  /** Pruning would delete what these boards have uploaded so far. */
  readonly #unfinished: ReadonlySet<string>;

  constructor(session: RepositorySession, known: readonly BackedUpBoard[]) {
    this.#session = session;
    this.#unfinished = new Set(known.filter(({ reason }) => reason === unfinishedReason).map(({ name }) => name));
    this.#findings = new Map(
      known
        .filter(({ repositoryProblem }) => repositoryProblem !== undefined)
        .map(({ name, repositoryProblem, isDamaged }) => [name, { repositoryProblem, isDamaged }]),
    );
  }

  get troubled(): string[] {
    return [...this.#findings.keys()];
  }

  /** Only old backups of these boards may be intact, so none is removed. */
  get damaged(): string[] {
    return this.troubled.filter((board) => this.#findings.get(board)?.isDamaged === true);
  }

  async check(boards: readonly string[]): Promise<void> {
    await this.#forEach(boards, async (board) => {
      // Reads all data after damage was found, because another random sample could miss that damage.
      const readsAll = this.#findings.get(board)?.isDamaged === true;
      const failure = await catchBackupError(async () => {
        using own = await this.#session.ofBoard(board);
        if ((await this.#open(own)) !== undefined) await own.runOnRepositoryBoard({ type: "check", readsAll });
      });
      if (failure !== undefined) this.#unchecked.add(board);
      this.#note(board, failure, readsAll || failure?.reason === "CheckFailed");
    });
  }

  /** Removes the owner's snapshots from each board's repository, apart from the listed ones. */
  async removeOthers(owner: BackupOwner, needed: ReadonlyMap<string, ReadonlySet<string>>): Promise<void> {
    await this.#forEach([...needed.keys()], async (board) => {
      if (this.#findings.get(board)?.isDamaged === true) return;
      const failure = await catchBackupError(() => this.#prune(owner, board, needed.get(board) ?? new Set()));
      if (!this.#unchecked.has(board)) this.#note(board, failure, false);
    });
  }

  /** Returns the status's list with the present findings. */
  addTo(boards: readonly BackedUpBoard[]): BackedUpBoard[] {
    const unsaved = new Map(boards.filter(({ reason }) => reason !== undefined).map((board) => [board.name, board]));
    return [...new Set([...unsaved.keys(), ...this.troubled])].sort().map((name) => {
      const { repositoryProblem: _problem, isDamaged: _damage, ...board } = unsaved.get(name) ?? { name };
      return { ...board, ...this.#findings.get(name) };
    });
  }

  async #prune(owner: BackupOwner, board: string, needed: ReadonlySet<string>): Promise<void> {
    using own = await this.#session.ofBoard(board);
    const list = (await this.#open(own)) ?? { snapshots: [], unreadable: [] };
    const unreadable = describeUnreadableSnapshots(list);
    if (unreadable !== undefined) throw new BackupError("SnapshotUnreadable", unreadable);
    const ids = list.snapshots.filter(({ tags }) => tags?.includes(ownerTag(owner))).map(({ id }) => shortId(id));
    const snapshots = ids.filter((id) => !needed.has(id));
    if (snapshots.length > 0) await own.runOnRepositoryBoard({ type: "forget", snapshots });
    const lost = needed.difference(new Set(ids)).size;
    if (lost > 0)
      throw new BackupError(
        "BackupMissing",
        `the repository of ${board} has lost ${lost} of its ${needed.size} snapshots, so some listed backups cannot be restored: find out who has deleted them`,
      );
  }

  /** Also removes stale locks. Returns undefined if there is no repository. */
  async #open(own: RepositorySession): Promise<SnapshotList | undefined> {
    try {
      return (await own.runOnRepositoryBoard({ type: "open", mayCreate: false })).result;
    } catch (thrown) {
      if (thrown instanceof BackupError && thrown.reason === "RepositoryMissing") return undefined;
      throw thrown;
    }
  }

  async #forEach(all: readonly string[], work: (board: string) => Promise<void>): Promise<void> {
    const boards = all.filter((board) => !this.#unfinished.has(board));
    this.#session.expectBoards(boards);
    await inParallel(boards, repositoryJobsMax, work);
  }

  #note(board: string, failure: BackupError | undefined, isDamaged: boolean): void {
    // That is the repository board, so it says nothing about this repository.
    if (failure?.reason === "BoardAway") throw failure;
    // A board that was cut off while it saved has left its lock. That is stale by a later run.
    if (failure?.reason === "Locked") return;
    if (failure === undefined) this.#findings.delete(board);
    else this.#findings.set(board, { repositoryProblem: failure.message, ...(isDamaged && { isDamaged }) });
  }
}
