/** A simulated Job whose pods end when the test decides, to test the effect of several plans. */
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { PodCondition, PodStatus } from "#api/kinds/pod-status.ts";
import { formatTime } from "#api/meta/time.ts";
import { completionIndexKey, trackingFinalizer } from "#controllers/job/job-pod.ts";
import { type JobStep, planJob } from "#controllers/job/plan.ts";
import { podForJob } from "#controllers/job/pod-for-job.ts";
import { makeJob } from "#test/support/client/objects.ts";

const stepsMax = 200;

export interface PodEnd {
  readonly exitCode?: number;
  readonly conditions?: readonly PodCondition[];
}

export class ModelJob {
  job: Job;
  pods: Pod[] = [];
  nowMs = Date.parse("2026-01-02T00:00:00Z");
  refusedWaitMs = 0;
  readonly boardsAway = new Set<string>();
  /** All pods that were ever created. */
  created = 0;
  /** How each pod ended, by uid. */
  readonly #startedMs = new Map<string, number>();

  constructor(spec: Readonly<Record<string, unknown>> = {}) {
    this.job = makeJob("sum", { spec });
  }

  get active(): readonly Pod[] {
    return this.pods.filter((pod) => !isPodFinished(pod) && pod.metadata.deletionTimestamp === undefined);
  }

  /** Types of the conditions with the status `True`, in order. */
  get conditions(): readonly string[] {
    return (this.job.status.conditions ?? []).filter(({ status }) => status === "True").map(({ type }) => type);
  }

  get reasons(): readonly (string | undefined)[] {
    return (this.job.status.conditions ?? []).map(({ reason }) => reason);
  }

  change(spec: Partial<Job["spec"]>): void {
    this.job = { ...this.job, spec: { ...this.job.spec, ...spec } };
  }

  plan(): JobStep {
    const { job, pods, boardsAway, refusedWaitMs, nowMs } = this;
    const { startTime } = job.status;
    const activeMs = startTime === undefined ? 0 : nowMs - (this.#startedMs.get(startTime) ?? nowMs);
    return planJob({ job, pods, boardsAway, activeMs, refusedWaitMs, nowMs });
  }

  /** Plans once and carries out the plan, or only a part of it, like a leader that ends in the middle. */
  step(part = 1): JobStep {
    const step = this.plan();
    const some = <T>(all: readonly T[]) => all.slice(0, Math.ceil(all.length * part));
    switch (step.type) {
      case "create":
        for (const pod of some(step.pods)) this.#create(podForJob(this.job, pod, `sum-${this.created}`));
        break;
      case "end":
        for (const pod of some(step.pods)) this.delete(pod);
        break;
      case "deleteUnneeded":
        for (const pod of some(step.pods)) this.#release(pod);
        if (part === 1) for (const pod of step.pods) this.delete(this.#current(pod));
        break;
      case "record": {
        const { startTime } = step.status;
        if (startTime !== undefined && !this.#startedMs.has(startTime)) this.#startedMs.set(startTime, this.nowMs);
        this.job = { ...this.job, status: step.status };
        break;
      }
      case "release":
        for (const pod of some(step.pods)) this.#release(pod);
        break;
      case "rest":
        break;
    }
    return step;
  }

  /** Takes steps until none is left. Returns the time until the next one. */
  settle(): number | undefined {
    for (let steps = 0; steps < stepsMax; steps += 1) {
      const step = this.step();
      if (step.type !== "rest") continue;
      if (step.recheckMs === 0) throw new Error("the controller would never rest");
      return step.recheckMs;
    }
    throw new Error("the Job never comes to rest");
  }

  /** Takes all steps and advances the time between them until nothing depends on time. */
  settleInTime(): void {
    for (let waits = 0; waits < stepsMax; waits += 1) {
      const recheckMs = this.settle();
      if (recheckMs === undefined) return;
      this.nowMs += recheckMs;
    }
    throw new Error("the Job always waits");
  }

  end(pod: Pod | undefined, phase: "Succeeded" | "Failed", { exitCode, conditions = [] }: PodEnd = {}): void {
    if (pod === undefined) throw new Error("there is no such pod");
    const terminated = {
      exitCode: exitCode ?? (phase === "Failed" ? 1 : 0),
      finishedAt: formatTime(this.nowMs),
    };
    const status = { name: "main", state: { terminated }, lastState: {}, ready: false, restartCount: 0 };
    const containerStatuses = [{ ...status, image: "hello:1", imageID: "" }];
    this.#replace(pod, { ...pod, status: { phase, conditions: [...conditions], containerStatuses } });
  }

  report(pod: Pod, status: PodStatus): void {
    this.#replace(pod, { ...pod, status });
  }

  /** Deletes a pod as the API does: at once if it does not run, otherwise after its board's report. */
  delete(pod: Pod | undefined): void {
    if (pod === undefined || pod.metadata.deletionTimestamp !== undefined) return;
    const isRunning = pod.spec.nodeName !== undefined && !isPodFinished(pod);
    const deletionGracePeriodSeconds = isRunning ? 30 : 0;
    const deletionTimestamp = formatTime(this.nowMs + deletionGracePeriodSeconds * 1000);
    this.#replace(pod, { ...pod, metadata: { ...pod.metadata, deletionTimestamp, deletionGracePeriodSeconds } });
  }

  /** The pod's board reports that nothing of it is left. */
  confirmGone(pod: Pod): void {
    this.#replace(pod, { ...pod, metadata: { ...pod.metadata, deletionGracePeriodSeconds: 0 } });
  }

  byIndex(index: number): Pod | undefined {
    return this.active.find(({ metadata }) => metadata.annotations?.[completionIndexKey] === `${index}`);
  }

  #create(pod: Pod): void {
    const uid = `pod-${this.created}`;
    this.created += 1;
    const metadata = { ...pod.metadata, uid, creationTimestamp: formatTime(this.nowMs) };
    this.pods.push({ ...pod, metadata, spec: { ...pod.spec, nodeName: "b1" }, status: { phase: "Running" } });
  }

  #release(pod: Pod): void {
    const current = this.#current(pod);
    if (current === undefined) return;
    const finalizers = current.metadata.finalizers?.filter((one) => one !== trackingFinalizer);
    this.#replace(current, { ...current, metadata: { ...current.metadata, finalizers } });
  }

  #current({ metadata: { uid } }: Pod): Pod | undefined {
    return this.pods.find((pod) => pod.metadata.uid === uid);
  }

  #replace(pod: Pod, next: Pod): void {
    const { deletionTimestamp, deletionGracePeriodSeconds, finalizers = [] } = next.metadata;
    const isGone = deletionTimestamp !== undefined && deletionGracePeriodSeconds === 0 && finalizers.length === 0;
    this.pods = this.pods.flatMap((one) => {
      if (one.metadata.uid !== pod.metadata.uid) return [one];
      return isGone ? [] : [next];
    });
  }
}
