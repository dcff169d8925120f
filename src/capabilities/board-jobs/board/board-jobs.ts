/** Runs the BoardJobs of the board's slice, and keeps the reports about them. */

import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { RunHolds } from "#capabilities/volumes/contract/run-holds.ts";
import { msUntilNextInterval } from "#lib/clock.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import type { BoardJobSummary } from "#protocol/board-job-summary.ts";
import { type SliceObject, sliceKey } from "#protocol/board-link.ts";
import type { JobReport } from "../contract/run.ts";
import { type SliceOrder, sliceOrderKind, sliceOrderSchema } from "../contract/slice-order.ts";
import { findConcernedJobs } from "./concerned-jobs.ts";
import { type BoardTime, JobRunner, nameJob, type RunnerContext } from "./job-runner.ts";
import { succeedRecord } from "./record.ts";
import { ReportBook } from "./report-book.ts";
import { readSavedJobs, type SavedJob, toSavedObject } from "./saved-job.ts";
import { summarizeJob } from "./summarize-job.ts";

/** Records of jobs that have left the slice. They keep a board that is selected again from repeating a run. */
const formerJobsMax = 20;
/** Timers drift against the date, and a zone can change. */
const sleepMsMax = 10 * 60_000;
const sleepMsMin = 100;
const retryMs = 15_000;

const failure: Fault = {
  reason: "BoardJobsFailing",
  message: "the board cannot run all of its BoardJobs",
  remedy: "see bramble doctor and journalctl -u bramble on the board",
  condition: "Degraded",
};

export interface BoardJobsOptions {
  readonly time: BoardTime;
  readonly holds: RunHolds;
  /** Called with the mark of the reports whenever they may have changed. */
  readonly onMark: (mark: string | undefined) => void;
}

export async function openBoardJobs(host: ExtensionHost, options: BoardJobsOptions): Promise<BoardJobs> {
  const saved = readSavedJobs(await host.board.sliceStore.loadSaved());
  return new BoardJobs(host, options, saved);
}

export class BoardJobs {
  readonly reports: ReportBook;
  readonly #options: BoardJobsOptions;
  readonly #context: RunnerContext;
  readonly #loop: PartLoop;
  /** By the uids of their jobs. */
  readonly #runners = new Map<string, JobRunner>();
  /** When each runner must plan again, in monotonic time. One without an entry is due now. */
  readonly #dueAtMs = new Map<string, number>();
  /** The runners' reports at their last plans. */
  readonly #reports = new Map<string, JobReport>();
  /** The slice at the last round. */
  #objects: readonly SliceObject[] = [];
  #hasEngine = false;

  constructor(host: ExtensionHost, options: BoardJobsOptions, saved: ReadonlyMap<string, SavedJob>) {
    const { clock, random } = host.board;
    const process = random.below(2 ** 32).toString(16);
    this.reports = new ReportBook(process);
    this.#options = options;
    this.#context = {
      host,
      time: options.time,
      holds: options.holds,
      process,
      processStartMs: clock.monotonicMs(),
      wake: (uid) => this.#wakeRunner(uid),
    };
    this.#loop = new PartLoop({ name: "board-jobs", failure, reconcile: () => this.#reconcile() }, host.board);
    for (const [uid, job] of saved) this.#runners.set(uid, new JobRunner(uid, job, this.#context));
  }

  get runners(): readonly JobRunner[] {
    return Array.from(this.#runners.values());
  }

  findRunner(podUid: string | undefined): JobRunner | undefined {
    return this.#runners.values().find(({ pod }) => pod !== undefined && pod.metadata.uid === podUid);
  }

  withRunPods(view: SliceView): SliceView {
    const pods = this.runners.flatMap(({ pod }) => (pod === undefined ? [] : [[pod.metadata.uid ?? "", pod] as const]));
    return pods.length === 0 ? view : { ...view, pods: new Map([...view.pods, ...pods]) };
  }

  summarize(): readonly BoardJobSummary[] {
    const orders = this.#context.host.board.desired.slice.value.view.list(sliceOrderSchema, sliceOrderKind);
    return orders.map((order) => summarizeJob(order, this.#runners.get(order.metadata.uid)?.report));
  }

  engineReady(): void {
    this.#hasEngine = true;
    this.wake();
  }

  /** Plans all jobs again. */
  wake(): void {
    this.#dueAtMs.clear();
    this.sliceChanged();
  }

  /** Plans only the jobs that the change concerns. */
  sliceChanged(): void {
    if (this.#hasEngine) this.#loop.wake();
  }

  #wakeRunner(uid: string): void {
    this.#dueAtMs.delete(uid);
    this.sliceChanged();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    for (const runner of this.#runners.values()) runner.end();
  }

  async #reconcile(): Promise<Outcome> {
    const { clock, desired } = this.#context.host.board;
    const { objects, view } = desired.slice.value;
    const orders = new Map(view.list(sliceOrderSchema, sliceOrderKind).map((order) => [order.metadata.uid, order]));
    const isConcerned = findConcernedJobs(this.#objects, objects);
    this.#objects = objects;
    for (const [uid, order] of orders)
      if (!this.#runners.has(uid)) this.#runners.set(uid, new JobRunner(uid, this.#inherit(order), this.#context));
    for (const [uid, runner] of this.#runners) {
      const order = orders.get(uid);
      const isResting = order !== undefined && this.#reports.has(uid) && runner.isResting && !isConcerned(order);
      if (!isResting || (this.#dueAtMs.get(uid) ?? 0) <= clock.monotonicMs()) await this.#plan(uid, runner, order);
    }
    const firstDueMs = Math.min(...orders.keys().map((uid) => this.#dueAtMs.get(uid) ?? 0));
    const againMs = orders.size === 0 ? undefined : Math.max(sleepMsMin, firstDueMs - clock.monotonicMs());
    this.reports.update(this.#reports);
    this.#options.onMark(this.reports.mark);
    await this.#forgetFormerJobs(orders);
    // This does not throw, because the other jobs must start on time.
    const cause = this.runners.find(({ fault }) => fault !== undefined)?.fault;
    if (cause === undefined) return { againMs };
    const faults = [{ ...failure, message: `${failure.message}: ${cause}` }];
    return { faults, againMs: Math.min(againMs ?? retryMs, retryMs) };
  }

  async #plan(uid: string, runner: JobRunner, order: SliceOrder | undefined): Promise<void> {
    const { clock } = this.#context.host.board;
    const startMs = clock.monotonicMs();
    // Jobs without a near run share one wake-up.
    const latestMs = startMs + msUntilNextInterval(clock, sleepMsMax);
    this.#dueAtMs.set(uid, latestMs);
    const dueMs = await runner.reconcile(order);
    // A wake-up meanwhile has removed the entry.
    if (this.#dueAtMs.has(uid)) this.#dueAtMs.set(uid, Math.min(latestMs, startMs + dueMs));
    const { report } = runner;
    if (report === undefined) this.#reports.delete(uid);
    else this.#reports.set(uid, report);
  }

  /** A job that was deleted and made again while the board was away must not make up a run that the former has made. */
  #inherit({ metadata, spec }: SliceOrder): SavedJob | undefined {
    const name = nameJob(metadata);
    const [former] = this.runners
      .filter(({ record }) => spec.schedule !== undefined && record.job === name)
      .sort((one, other) => other.lastSeenMs - one.lastSeenMs);
    return former && { record: succeedRecord(former.record) };
  }

  async #forgetFormerJobs(orders: ReadonlyMap<string, unknown>): Promise<void> {
    const uids = Array.from(this.#runners)
      .filter(([uid]) => !orders.has(uid))
      .sort(([, one], [, other]) => other.lastSeenMs - one.lastSeenMs)
      .slice(formerJobsMax)
      .map(([uid]) => uid);
    if (uids.length === 0) return;
    const keys = uids.map((uid) => sliceKey(toSavedObject(uid)));
    await this.#context.host.board.sliceStore.changeSaved([], keys);
    for (const uid of uids) {
      this.#runners.delete(uid);
      this.#dueAtMs.delete(uid);
    }
  }
}
