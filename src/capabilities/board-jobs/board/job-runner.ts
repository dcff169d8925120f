/** Carries out the plans for one BoardJob: gives the agent a pod for each run, and notes how it has ended. */

import { planAdmission } from "#agent/admission/plan.ts";
import type { AgentContext } from "#agent/agent-context.ts";
import { EventRecorder } from "#agent/events/event-recorder.ts";
import type { ExtensionHost } from "#agent/extension.ts";
import { StepError } from "#agent/pod/step-error.ts";
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import { type Pod, podSchema } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { PodStatus } from "#api/kinds/pod-status.ts";
import type { RunHold, RunHolds } from "#capabilities/volumes/contract/run-holds.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf } from "#lib/errors.ts";
import type { JobReport } from "../contract/run.ts";
import { modelPodName, type SliceOrder } from "../contract/slice-order.ts";
import { findDataObstacle } from "./find-data-obstacle.ts";
import { JobImages, type Lack } from "./job-images.ts";
import { localTimes } from "./local-times.ts";
import { needsSaving, type Plan, planJob } from "./plan.ts";
import { readLogEnd } from "./read-log-end.ts";
import { emptyRecord, endRun, findRunning, type JobRecord, type RunEnd, setAside, toMessage } from "./record.ts";
import { describeWait, interruption, makeRunPod, readRunEnd } from "./run-pod.ts";
import { type CurrentRun, type SavedJob, toSavedObject } from "./saved-job.ts";

export interface BoardTime {
  isSure(): boolean;
  zoneName(): string;
}

export interface RunnerContext {
  readonly host: ExtensionHost;
  readonly time: BoardTime;
  readonly holds: RunHolds;
  /** Tells this process from earlier ones. */
  readonly process: string;
  readonly processStartMs: number;
  readonly wake: (jobUid: string) => void;
}

export function nameJob({ namespace, name }: SliceOrder["metadata"]): string {
  return `${namespace}/${name}`;
}

export class JobRunner {
  /** The context of the runs' workers. No voter knows these pods, so it sends no reports. */
  readonly podContext: AgentContext;
  readonly #uid: string;
  readonly #context: RunnerContext;
  readonly #images: JobImages;
  #record: JobRecord;
  #current: CurrentRun | undefined;
  /** What is on the disk. A run gets there only when its first container starts, so a power cut before leaves it due. */
  #saved: SavedJob | undefined;
  #isRunOnDisk: boolean;
  /** The record from before the run, until a container of the run is about to start. */
  #recordBeforeRun: JobRecord | undefined;
  #status: PodStatus | undefined;
  /** In monotonic time. */
  #begunMs = 0;
  #model: Pod | undefined;
  #report: Omit<JobReport, "runs" | "totals"> | undefined;
  #fault: string | undefined;

  constructor(uid: string, saved: SavedJob | undefined, context: RunnerContext) {
    const { context: agent } = context.host;
    const report = () => {};
    const quiet = { ...agent, report, events: new EventRecorder(agent.node, agent.clock, report) };
    this.#uid = uid;
    this.#context = context;
    this.#images = new JobImages(quiet, () => context.wake(uid));
    this.podContext = { ...quiet, savedImage: this.#images.findFetched };
    this.#saved = saved;
    this.#record = saved?.record ?? emptyRecord;
    this.#current = saved?.current;
    this.#isRunOnDisk = this.#current !== undefined;
    const ageMs = epochMs(agent.clock.now()) - (findRunning(this.#record)?.startedMs ?? 0);
    this.#begunMs = agent.clock.monotonicMs() - Math.max(0, ageMs);
  }

  get pod(): Pod | undefined {
    return this.#current?.pod;
  }

  /** Whether the run began before a restart of the board. None of its containers may start again. */
  get isCutOff(): boolean {
    const { bootId, wasStopped = false } = this.#current ?? {};
    return wasStopped || (bootId !== undefined && bootId !== this.podContext.board().bootId);
  }

  /** Why the last call of `reconcile` has failed, as with a full disk. */
  get fault(): string | undefined {
    return this.#fault;
  }

  /** Whether the job has neither a run nor a fault. */
  get isResting(): boolean {
    return this.#current === undefined && this.#fault === undefined;
  }

  get record(): JobRecord {
    return this.#record;
  }

  get lastSeenMs(): number {
    return this.#record.seen?.dateMs ?? 0;
  }

  get neededImages(): readonly string[] {
    return this.#model === undefined ? [] : this.#images.listNeeded(this.#model);
  }

  /** Undefined while the slice has no order. */
  get report(): JobReport | undefined {
    const { runs, totals } = this.#record;
    const address = this.pod?.spec.hostNetwork ? undefined : this.#status?.podIP;
    const wait = this.#status && describeWait(this.#status);
    const obstacle = this.#report?.obstacle ?? (wait && toMessage(wait));
    return this.#report && { ...this.#report, obstacle, address, totals, runs };
  }

  podSeen(status: PodStatus): void {
    if (status === this.#status) return;
    this.#status = status;
    this.#context.wake(this.#uid);
  }

  /** Throws `StepError` while the run's data is held. */
  requireData(): void {
    const hold = this.pod && this.#findHold(this.pod);
    if (hold !== undefined) throw new StepError("FailedMount", hold.message, { isPassing: true });
  }

  #findHold(pod: Pod): RunHold | undefined {
    return findDataObstacle(pod, this.podContext.slice()) ?? this.#context.holds.find(pod);
  }

  /** Called before each container of the run starts. Throws `StepError` if it must not. */
  async prepareStart(): Promise<void> {
    if (this.isCutOff) throw new StepError("Interrupted", "the run was cut off");
    this.requireData();
    this.#recordBeforeRun = undefined;
    if (this.#isRunOnDisk) return;
    await this.#save().catch((cause: unknown) => {
      throw new StepError("RunNotRecorded", messageOf(cause), { cause });
    });
  }

  /** Called before the agent stops the run because the board or its engine stops. */
  async noteStop(): Promise<void> {
    if (this.#current === undefined || !this.#isRunOnDisk || this.#current.wasStopped) return;
    if (this.#status !== undefined && isPodFinished({ status: this.#status })) return;
    this.#current = { ...this.#current, wasStopped: true };
    await this.#save();
  }

  /** Follows the order, or its absence. Returns when to call it again, and never rejects. */
  async reconcile(order: SliceOrder | undefined): Promise<number> {
    try {
      const dueMs = await this.#follow(order);
      if (this.#fault === undefined) return dueMs;
      this.#fault = undefined;
      return 0;
    } catch (thrown) {
      // The first text stays, because each new one would cost the voters a write.
      this.#fault ??= toMessage(messageOf(thrown));
      this.#report = order && { revision: order.spec.revision, obstacle: this.#fault };
      return Number.POSITIVE_INFINITY;
    }
  }

  async #follow(order: SliceOrder | undefined): Promise<number> {
    this.#withdrawRunIfHeld();
    await this.#endRunIfOver(order);
    if (order === undefined) return this.#setAside();
    const plan = this.#plan(order);
    this.#record = plan.record;
    const isDeferred = this.#current !== undefined && !this.#isRunOnDisk;
    if (!isDeferred && needsSaving(this.#saved?.record, this.#record, this.#context.time.isSure())) await this.#save();
    if (plan.begun !== undefined && this.#model !== undefined) await this.#begin(order, this.#model, plan.begun);
    // The pod's first status wakes the runner.
    const limitMs = this.#awaitsStatus ? Number.POSITIVE_INFINITY : this.#leftMs;
    return Math.min(plan.againMs ?? Number.POSITIVE_INFINITY, limitMs);
  }

  end(): void {
    this.#images.end();
  }

  /** After a restart, the engine may show that the run has ended in time. */
  get #awaitsStatus(): boolean {
    return this.#status === undefined && this.#isRunOnDisk;
  }

  get #leftMs(): number {
    const passedMs = this.podContext.clock.monotonicMs() - this.#begunMs;
    return (this.#current?.limitMs ?? Number.POSITIVE_INFINITY) - passedMs;
  }

  #plan({ metadata, spec: order }: SliceOrder): Plan {
    const { time, process, processStartMs } = this.#context;
    const { clock, slice } = this.podContext;
    const last = this.#record.runs.at(-1);
    const isDone = order.schedule === undefined && last?.scheduledMs === Date.parse(order.since) && !last.missed;
    this.#model = isDone ? undefined : slice().find(podSchema, "Pod", metadata.namespace, modelPodName(metadata.name));
    const schedule = order.schedule === undefined ? undefined : parseCronSchedule(order.schedule);
    if (typeof schedule === "string") throw new Error(`cannot read the schedule of ${metadata.name}: ${schedule}`);
    const timeZone = schedule && (order.timeZone ?? time.zoneName());
    const lack = isDone ? undefined : this.#findLack(order.version);
    const isDateSure = time.isSure();
    const plan = planJob(
      { ...this.#record, job: nameJob(metadata) },
      {
        order,
        zone: schedule && "pattern" in schedule && schedule.namesHours ? timeZone : undefined,
        next: schedule && localTimes(schedule, timeZone ?? "UTC"),
        clocks: { dateMs: epochMs(clock.now()), monotonicMs: clock.monotonicMs() - processStartMs, process },
        isDateSure,
        lack: this.#fault ?? lack?.message,
      },
    );
    const obstacle = isDone ? undefined : (plan.obstacle ?? (lack?.isPassing ? undefined : lack?.message));
    this.#report = {
      revision: order.revision,
      obstacle: obstacle && toMessage(obstacle),
      timeZone,
      nextMs: plan.nextMs,
      isDateUnsure: isDateSure ? undefined : true,
    };
    return plan;
  }

  #findLack(version: string): Lack | undefined {
    if (this.#model === undefined) return { message: "the board cannot read the job's pod; upgrade the board" };
    const lack = this.#images.fetch(this.#model, version);
    const hold = this.#findHold({ ...this.#model, spec: { ...this.#model.spec, nodeName: this.podContext.node } });
    // A pause is too short for a report.
    return hold?.stopsRuns ? { message: hold.message } : (lack ?? (hold && { message: hold.message, isPassing: true }));
  }

  async #begin({ metadata, spec }: SliceOrder, model: Pod, begun: JobRecord): Promise<void> {
    const { host, process } = this.#context;
    const { node, clock, random, slice } = this.podContext;
    const run = findRunning(begun);
    if (run === undefined) return;
    const pod = makeRunPod(model, metadata.name, run, node, `${random.below(2 ** 32).toString(16)}-${process}`);
    this.#recordBeforeRun = this.#record;
    this.#record = begun;
    this.#current = { pod, bootId: host.board.facts.bootId, limitMs: spec.activeDeadlineSeconds * 1_000 };
    this.#isRunOnDisk = false;
    this.#begunMs = clock.monotonicMs();
    const own = slice().node(node);
    const others = Array.from(slice().pods.values()).filter((other) => !isPodFinished(other));
    const [refusal] =
      own?.status.allocatable === undefined ? [] : planAdmission(own, others, [pod], host.board.facts).values();
    if (refusal !== undefined) await this.#endRun({ outcome: "Failed", message: refusal.message });
    else host.readSliceAgain();
  }

  /** A run that has started no container is due again when its data is free. */
  #withdrawRunIfHeld(): void {
    if (this.#recordBeforeRun === undefined || this.pod === undefined || this.#findHold(this.pod) === undefined) return;
    this.#dropRun(this.#recordBeforeRun);
  }

  #dropRun(record: JobRecord): void {
    this.#record = record;
    this.#recordBeforeRun = undefined;
    this.#current = undefined;
    this.#status = undefined;
    this.#context.host.readSliceAgain();
  }

  async #endRunIfOver(order: SliceOrder | undefined): Promise<void> {
    const current = this.#current;
    const end = current && this.#findEnd(current, order);
    if (current === undefined || end === undefined) return;
    // The time without power is no part of the run.
    const isMeasured = current.bootId === this.podContext.board().bootId;
    const durationMs = isMeasured ? Math.round(this.podContext.clock.monotonicMs() - this.#begunMs) : undefined;
    await this.#endRun({ ...end, durationMs, log: await readLogEnd(this.podContext, current.pod.metadata.uid ?? "") });
  }

  #findEnd({ pod, wasStopped, limitMs }: CurrentRun, order: SliceOrder | undefined): RunEnd | undefined {
    const status = this.#status;
    const end = wasStopped ? interruption : status && readRunEnd(pod, status, this.isCutOff);
    if (end !== undefined) return end;
    if (order === undefined) return { outcome: "Interrupted", message: "the job was taken from the board" };
    if (this.#awaitsStatus) return undefined;
    const hold = this.#findHold(pod);
    if (hold?.stopsRuns) return { outcome: "Interrupted", message: `it was stopped, because ${hold.message}` };
    if (this.#leftMs > 0) return undefined;
    const wait = status && describeWait(status);
    return { outcome: "TimedOut", message: `it had not ended after ${limitMs / 1_000} s${wait ? `; ${wait}` : ""}` };
  }

  async #endRun(end: RunEnd): Promise<void> {
    const record = endRun(this.#record, end);
    // The pod goes only when its result is on the disk, or cannot get there.
    await this.#save({ record }).finally(() => this.#dropRun(record));
  }

  async #setAside(): Promise<number> {
    this.#images.end();
    this.#model = undefined;
    this.#report = undefined;
    const { handledMs, runs } = this.#record;
    if (handledMs !== undefined || runs.some(({ log }) => log !== undefined)) this.#record = setAside(this.#record);
    if (this.#saved !== undefined && this.#saved.record !== this.#record) await this.#save();
    return Number.POSITIVE_INFINITY;
  }

  async #save(saved: SavedJob = { record: this.#record, current: this.#current }): Promise<void> {
    const { sliceStore } = this.#context.host.board;
    await sliceStore.changeSaved([toSavedObject(this.#uid, saved)], []).catch((cause: unknown) => {
      throw new Error(`cannot note runs on the disk: ${messageOf(cause)}`, { cause });
    });
    this.#saved = saved;
    this.#isRunOnDisk ||= saved.current !== undefined && saved.current.pod === this.pod;
  }
}
