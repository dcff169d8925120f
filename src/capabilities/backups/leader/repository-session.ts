/** A voter's access to the repository of a schedule, through jobs on boards. */

import { nodeResource } from "../../../api/kinds/node.ts";
import { secretResource } from "../../../api/kinds/secret.ts";
import { isConditionTrue } from "../../../api/meta/condition.ts";
import type { ApiClient } from "../../../client/api-client.ts";
import { Lazy } from "../../../lib/lazy.ts";
import { ownValue } from "../../../lib/own-value.ts";
import { destinationNamespace } from "../../monitoring/contract/destination-settings.ts";
import type { SnapshotList } from "../contract/backup-catalogue.ts";
import { type CredentialKey, readCredentials } from "../contract/backup-credentials.ts";
import { BackupError, type BackupJob, type JobOf, type JobResult, type Repository } from "../contract/backup-jobs.ts";
import { type BackupSchedule, formatRepositoryLocation } from "../contract/backup-schedule.ts";
import { boardOfflineError, type JobInput, runJob } from "./board-job.ts";
import type { JobPorts } from "./ports.ts";

type Order<Type extends BackupJob["type"]> = { readonly type: Type } & Omit<JobOf<Type>, "repository">;

export class RepositorySession implements Disposable {
  /** The board that has the repository's disk, or maintains the repository on a server. */
  readonly repositoryBoard: string;
  readonly #repository: Repository;
  readonly #ports: JobPorts;
  readonly #signal: AbortSignal;
  readonly #opened = new DisposableStack();
  /** Aborts jobs when the repository board disconnects. Otherwise restic would retry for 15 minutes. */
  readonly #repositoryBoardLost = new AbortController();
  #served: Lazy<Repository> | undefined;

  private constructor(repositoryBoard: string, repository: Repository, ports: JobPorts, signal: AbortSignal) {
    this.repositoryBoard = repositoryBoard;
    this.#repository = repository;
    this.#ports = ports;
    this.#signal = AbortSignal.any([signal, this.#repositoryBoardLost.signal]);
  }

  /** Reads the credentials and chooses the repository board. Throws `BackupError`, like all methods. */
  static async open(client: ApiClient, ports: JobPorts, schedule: BackupSchedule, signal: AbortSignal) {
    const { repository: address, secretName: name, allowSystemDisk = false } = schedule.spec;
    const secret = await client.find(secretResource, { namespace: destinationNamespace, name }, signal);
    const where = `the Secret ${name} in ${destinationNamespace}`;
    if (secret === undefined)
      throw new BackupError("CredentialsMissing", `${where} does not exist: create it, with the key password`);
    const bytesOf = (key: CredentialKey) =>
      Uint8Array.from(atob(ownValue(secret.data, key) ?? ""), (char) => char.charCodeAt(0));
    const credentials = readCredentials(address, bytesOf, (key) => `the key ${key} of ${where}`);
    const repository = { address, place: formatRepositoryLocation(schedule.spec), allowSystemDisk, credentials };
    return new RepositorySession(
      await chooseRepositoryBoard(client, schedule, ports.node, signal),
      repository,
      ports,
      signal,
    );
  }

  /** Runs a job on the repository board, with all rights in the repository. */
  async runOnRepositoryBoard<Type extends "open" | "list" | "readState" | "forget" | "check">(order: Order<Type>) {
    return this.#runJobOnBoard(this.repositoryBoard, order, this.#repository, []);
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
    return (await this.runOnRepositoryBoard({ type: "list", timeoutMs, mayBePartial: true })).result;
  }

  [Symbol.dispose](): void {
    this.#opened.dispose();
  }

  async #repositoryForOtherBoards(): Promise<Repository> {
    const repository = this.#repository;
    if (!repository.address.startsWith("/")) return repository;
    this.#served ??= new Lazy(async () => {
      const job = await runJob(this.#ports.boards, this.repositoryBoard, { type: "serve", repository }, this.#signal);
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
    using job = await runJob(this.#ports.boards, node, { ...order, repository } as BackupJob, this.#signal, input);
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
