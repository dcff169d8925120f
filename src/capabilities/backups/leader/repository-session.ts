/** A voter's access to the repository of a schedule, through jobs on boards. */

import pLimit, { type LimitFunction } from "p-limit";
import { nodeResource } from "#api/kinds/node.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import type { ApiClient } from "#client/api-client.ts";
import { Lazy } from "#lib/lazy.ts";
import { toOneLine } from "#lib/one-line.ts";
import { ownValue } from "#lib/own-value.ts";
import { partialList } from "#previous-release/contract/partial-list.ts";
import { type SnapshotList, shortId } from "../contract/backup-catalogue.ts";
import { type CredentialKey, readCredentials } from "../contract/backup-credentials.ts";
import {
  BackupError,
  type BackupJob,
  type JobOf,
  type JobResult,
  type Repository,
  toBoardRepository,
} from "../contract/backup-jobs.ts";
import { type BackupSchedule, formatRepositoryLocation } from "../contract/backup-schedule.ts";
import { boardOfflineError, type JobInput, runJob } from "./board-job.ts";
import type { JobPorts } from "./ports.ts";

type Order<Type extends BackupJob["type"]> = { readonly type: Type } & Omit<JobOf<Type>, "repository">;

/** Each job on the repository board is a restic, and that board may be small. */
export const repositoryJobsMax = 2;

type ReadCredentials = (board: string | undefined) => Repository["credentials"];

/** What the sessions of the main repository and of the boards' repositories share. */
interface Shared {
  readonly ports: JobPorts;
  readonly readCredentials: ReadCredentials;
  readonly turns: LimitFunction;
}

export class RepositorySession implements Disposable {
  /** The board that has the repository's disk, or maintains the repository on a server. */
  readonly repositoryBoard: string;
  readonly #repository: Repository;
  readonly #shared: Shared;
  readonly #signal: AbortSignal;
  readonly #opened = new DisposableStack();
  /** Aborts jobs when the repository board disconnects. Otherwise restic would retry for 15 minutes. */
  readonly #repositoryBoardLost = new AbortController();
  #served: Lazy<Repository> | undefined;
  readonly #passwords = new Map<string, () => Promise<string>>();
  readonly #openedBoards = new Map<string, Promise<ReadonlySet<string>>>();

  private constructor(repositoryBoard: string, repository: Repository, shared: Shared, signal: AbortSignal) {
    this.repositoryBoard = repositoryBoard;
    this.#repository = repository;
    this.#shared = shared;
    this.#signal = AbortSignal.any([signal, this.#repositoryBoardLost.signal]);
  }

  /** Reads the credentials and chooses the repository board. Throws `BackupError`, like all methods. */
  static async open(client: ApiClient, ports: JobPorts, schedule: BackupSchedule, signal: AbortSignal) {
    const { repository: address, secretName: name, allowSystemDisk = false } = schedule.spec;
    const secret = await client.find(secretResource, { namespace: destinationNamespace, name }, signal);
    const where = `the Secret ${name} in ${destinationNamespace}`;
    if (secret === undefined)
      throw new BackupError("CredentialsMissing", `${where} does not exist: create it, with the key password`);
    const read: ReadCredentials = (board) => {
      // A board may have a login of its own, which the server confines to that board's repository.
      const nameOf = (key: CredentialKey) =>
        board !== undefined && ownValue(secret.data, `${key}.${board}`) !== undefined ? `${key}.${board}` : key;
      const bytesOf = (key: CredentialKey) => Uint8Array.fromBase64(ownValue(secret.data, nameOf(key)) ?? "");
      return readCredentials(address, bytesOf, (key) => `the key ${nameOf(key)} of ${where}`);
    };
    const credentials = read(undefined);
    const repository = { address, place: formatRepositoryLocation(schedule.spec), allowSystemDisk, credentials };
    return new RepositorySession(
      await chooseRepositoryBoard(client, schedule, ports.node, signal),
      repository,
      { ports, readCredentials: read, turns: pLimit(repositoryJobsMax) },
      signal,
    );
  }

  /** Lets one job derive the passwords of all these boards, when the first of them is needed. */
  expectBoards(names: Iterable<string>): void {
    const boards = [...new Set(names)].filter((board) => !this.#passwords.has(board));
    const all = new Lazy(() => this.#derivePasswords(boards));
    for (const [index, board] of boards.entries())
      this.#passwords.set(board, async () => (await all.get())[index] ?? "");
  }

  /** Returns a session for the repository of one board. Its jobs carry nothing that opens another repository. */
  async ofBoard(board: string, signal = this.#signal): Promise<RepositorySession> {
    this.expectBoards([board]);
    const password = (await this.#passwords.get(board)?.()) ?? "";
    const main = { ...this.#repository, credentials: this.#shared.readCredentials(board) };
    const repository = toBoardRepository(main, board, password);
    return new RepositorySession(
      this.repositoryBoard,
      repository,
      this.#shared,
      AbortSignal.any([this.#signal, signal]),
    );
  }

  /** Opens a board's repository for saving, or creates it. Returns the snapshots that it had when it was first opened. */
  openBoard(board: string): Promise<ReadonlySet<string>> {
    return this.#openedBoards.getOrInsertComputed(board, () => this.#openBoard(board));
  }

  /** The boards for which `openBoard` was called. */
  get openedBoards(): string[] {
    return [...this.#openedBoards.keys()];
  }

  /** Runs a job on the repository board, with all rights in the repository. */
  async runOnRepositoryBoard<Type extends "open" | "list" | "readState" | "forget" | "check" | "derivePasswords">(
    order: Order<Type>,
  ) {
    return this.#shared.turns(() => this.#runJobOnBoard(this.repositoryBoard, order, this.#repository, []));
  }

  /** Runs a job on any board. A repository on a disk is reached through its board, which refuses deletions. */
  async runJob<Type extends "saveClaim" | "saveGroup" | "restoreClaim" | "restorePaths" | "saveState">(
    node: string,
    order: Order<Type>,
    input: JobInput = [],
  ) {
    return (await this.#runJobOnBoard(node, order, await this.#repositoryForOtherBoards(), input)).result;
  }

  async list(timeoutMs: number): Promise<SnapshotList> {
    return (await this.runOnRepositoryBoard({ type: "list", timeoutMs, ...partialList })).result;
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  async #derivePasswords(boards: string[]): Promise<string[]> {
    try {
      return (await this.runOnRepositoryBoard({ type: "derivePasswords", boards })).result.passwords;
    } catch (thrown) {
      if (!(thrown instanceof BackupError && thrown.reason === "BoardFailed")) throw thrown;
      const problem = `${this.repositoryBoard} cannot open the boards' repositories (${toOneLine(thrown.message, 200)})`;
      throw new BackupError(thrown.reason, `${problem}: check with \`bramble status\` that its upgrade has finished`);
    }
  }

  async #openBoard(board: string): Promise<ReadonlySet<string>> {
    using own = await this.ofBoard(board);
    try {
      // The main repository has just answered, so a missing one is not on a disk that is unmounted.
      const { result } = await own.runOnRepositoryBoard({ type: "open", mayCreate: true });
      return new Set(result.snapshots.map(({ id }) => shortId(id)));
    } catch (thrown) {
      if (!(thrown instanceof BackupError && thrown.reason === "WrongPassword")) throw thrown;
      const problem = `${own.#repository.place} belongs to an earlier repository at this place, or its key is damaged`;
      throw new BackupError(thrown.reason, `${problem}: move it away`);
    }
  }

  async #repositoryForOtherBoards(): Promise<Repository> {
    const repository = this.#repository;
    if (!repository.address.startsWith("/")) return repository;
    this.#served ??= new Lazy(async () => {
      const job = await runJob(
        this.#shared.ports.boards,
        this.repositoryBoard,
        { type: "serve", repository },
        this.#signal,
      );
      void job.ended.then(() => this.#repositoryBoardLost.abort(boardOfflineError(this.repositoryBoard)));
      return { ...repository, address: this.#opened.use(job).result.address };
    });
    return this.#served.get();
  }

  async #runJobOnBoard<Type extends BackupJob["type"]>(
    node: string,
    order: Order<Type>,
    repository: Repository,
    input: JobInput,
  ) {
    using job = await runJob(
      this.#shared.ports.boards,
      node,
      { ...order, repository } as BackupJob,
      this.#signal,
      input,
    );
    return { result: job.result as JobResult<Type>, output: job.output };
  }
}

/** Chooses the board that maintains the repository. Prefers the last one, so that few boards get the credentials. */
async function chooseRepositoryBoard(
  client: ApiClient,
  { spec, status }: BackupSchedule,
  own: string,
  signal: AbortSignal,
): Promise<string> {
  const name = spec.board ?? status.board ?? own;
  const node = await client.find(nodeResource, { name }, signal);
  if (spec.board === undefined) return isConditionTrue(node?.status.conditions, "Ready") ? name : own;
  if (node === undefined) throw new BackupError("BoardAway", `the fleet has no board ${name}: correct spec.board`);
  return name;
}
