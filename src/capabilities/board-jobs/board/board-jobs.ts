/** Runs the BoardJobs of the board's slice, and keeps the reports about them. */

import type { ExtensionHost } from "#agent/extension.ts";
import type { SliceView } from "#agent/slice/slice-view.ts";
import type { RunHolds } from "#capabilities/volumes/contract/run-holds.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { type Outcome, PartLoop } from "#lib/parts/part-loop.ts";
import type { BoardJobSummary } from "#protocol/board-job-summary.ts";
import { sliceKey } from "#protocol/board-link.ts";
import { type SliceOrder, sliceOrderKind, sliceOrderSchema } from "../contract/slice-order.ts";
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
  #hasEngine = false;

  constructor(host: ExtensionHost, options: BoardJobsOptions, saved: ReadonlyMap<string, SavedJob>) {
    const { clock, random } = host.board;
    const process = random.below(2 ** 32).toString(16);
    const wake = () => this.wake();
    this.reports = new ReportBook(process);
    this.#options = options;
    this.#context = {
      host,
      time: options.time,
      holds: options.holds,
      process,
      processStartMs: clock.monotonicMs(),
      wake,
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

  wake(): void {
    if (this.#hasEngine) this.#loop.wake();
  }

  async stop(): Promise<void> {
    await this.#loop.stop();
    for (const runner of this.#runners.values()) runner.end();
  }

  async #reconcile(): Promise<Outcome> {
    const listed = this.#context.host.board.desired.slice.value.view.list(sliceOrderSchema, sliceOrderKind);
    const orders = new Map(listed.map((order) => [order.metadata.uid, order]));
    for (const [uid, order] of orders)
      if (!this.#runners.has(uid)) this.#runners.set(uid, new JobRunner(uid, this.#inherit(order), this.#context));
    let againMs = orders.size === 0 ? undefined : sleepMsMax;
    for (const [uid, runner] of this.#runners) {
      const dueMs = await runner.reconcile(orders.get(uid));
      if (againMs !== undefined) againMs = Math.min(againMs, Math.max(sleepMsMin, dueMs));
    }
    const reports = Array.from(this.#runners).flatMap(([uid, { report }]) => (report ? [[uid, report] as const] : []));
    this.reports.update(new Map(reports));
    this.#options.onMark(this.reports.mark);
    await this.#forgetFormerJobs(orders);
    // This does not throw, because the other jobs must start on time.
    const cause = this.runners.find(({ fault }) => fault !== undefined)?.fault;
    if (cause === undefined) return { againMs };
    const faults = [{ ...failure, message: `${failure.message}: ${cause}` }];
    return { faults, againMs: Math.min(againMs ?? retryMs, retryMs) };
  }

  /** A job that was deleted and made again while the board was away must not make up a run that the former has made. */
  #inherit({ metadata, spec }: SliceOrder): SavedJob | undefined {
    const [former] = this.runners
      .filter(({ record }) => spec.schedule !== undefined && record.job === nameJob(metadata))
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
    for (const uid of uids) this.#runners.delete(uid);
  }
}
