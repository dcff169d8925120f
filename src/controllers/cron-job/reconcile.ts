/** Creates a Job at each scheduled time of a CronJob, and deletes old Jobs. */
import { type CronJob, cronJobResource } from "#api/kinds/batch/cron-job.ts";
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { isNamespaceTerminating } from "#client/refusal.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { indexByControllerUid } from "../indexes.ts";
import { buildScheduledJob, isActive } from "./owned-jobs.ts";
import { type CronJobStep, type Notice, planCronJob } from "./plan.ts";
import { eventsForEndedJobs } from "./status.ts";

/** The maximum number of steps in one reconcile, so that other CronJobs are not starved. */
const stepsMax = 20;
const writesMax = 16;

/** Indexes pods by the key of their CronJob. It is taken from the name of their Job, which may be deleted. */
function indexByCronJobKey(pod: Pod): readonly string[] {
  const owner = controllerOf(pod);
  const [, name] = (owner?.kind === "Job" && /^(.+)-\d+$/.exec(owner.name)) || [];
  return name === undefined ? [] : [`${pod.metadata.namespace}/${name}`];
}

/** Creates the CronJob controller. No Job starts while `fleetTimeMs` returns undefined, as the clock may be wrong. */
export function cronJobController(context: ControllerContext, fleetTimeMs: () => number | undefined): Controller {
  const { client, clock, informers } = context;
  const startedMs = clock.monotonicMs();
  const cronJobs = informers.for(cronJobResource);
  const jobs = informers.for(jobResource);
  const jobsByController = jobs.cache.indexBy(indexByControllerUid);
  const podsByCronJob = informers.for(podResource).cache.indexBy(indexByCronJobKey);
  const nodes = informers.for(nodeResource);
  const recorder = new EventRecorder(context, "cronjob-controller");
  /** The last recorded event of each CronJob by its key, so that a reconcile does not repeat it. */
  const told = new Map<string, string>();

  function isAway(board: string): boolean {
    const node = nodes.cache.get(board);
    return node === undefined || !isNodeReady(node);
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    for (let steps = 0; steps < stepsMax; steps += 1) {
      const cronJob = cronJobs.cache.get(key);
      if (cronJob === undefined) {
        told.delete(key);
        return done;
      }
      const owned = jobsByController.get(cronJob.metadata.uid ?? "");
      const pods = podsByCronJob.get(key);
      const ranMs = clock.monotonicMs() - startedMs;
      const step = planCronJob({ cronJob, jobs: owned, pods, isAway, nowMs: fleetTimeMs(), ranMs });
      if (step.type === "rest" || step.type === "start") recordEventOnce(key, cronJob, step.notice);
      if (step.type === "rest") return step.recheckMs === undefined ? done : { kind: "after", delayMs: step.recheckMs };
      await executeStep(cronJob, owned, step, signal);
    }
    return { kind: "after", delayMs: 0 };
  }

  async function executeStep(
    cronJob: CronJob,
    owned: readonly Job[],
    step: Exclude<CronJobStep, { type: "rest" }>,
    signal: AbortSignal,
  ): Promise<void> {
    switch (step.type) {
      case "record": {
        const written = await client.updateStatus(cronJobResource, { ...cronJob, status: step.status }, signal);
        for (const event of eventsForEndedJobs(cronJob, owned)) recorder.record(cronJob, event);
        return cronJobs.whenCaughtUp(written.metadata.resourceVersion, signal);
      }
      case "remove":
        for (const job of step.jobs) await deleteJob(cronJob, job, signal);
        return;
      case "skip":
        return skipRuns(cronJob, step, signal);
      case "start":
        return createJob(cronJob, step.atMs, signal);
    }
  }

  async function skipRuns(cronJob: CronJob, step: CronJobStep & { type: "skip" }, signal: AbortSignal): Promise<void> {
    await inParallel(step.jobs, writesMax, async (job) => {
      await client.remove(jobResource, job, { propagationPolicy: "Background" }, signal);
      await waitForDeletion(jobs, objectKey(job), job.metadata.uid, signal);
    });
    const written = await client.updateStatus(cronJobResource, { ...cronJob, status: step.status }, signal);
    const runs = step.jobs.length > 1 ? `${step.jobs.length} runs` : "a run";
    const message = `Skipped ${runs}, because ${step.status.skippedRuns?.because}`;
    recorder.record(cronJob, { type: "Warning", reason: "RunSkipped", message });
    await cronJobs.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  async function createJob(cronJob: CronJob, atMs: number, signal: AbortSignal): Promise<void> {
    try {
      const { metadata } = await client.create(jobResource, buildScheduledJob(cronJob, atMs), signal);
      const message = `Created job ${metadata.name}`;
      recorder.record(cronJob, { type: "Normal", reason: "SuccessfulCreate", message });
      await jobs.whenCaughtUp(metadata.resourceVersion, signal);
    } catch (error) {
      const message = `Error creating job: ${messageOf(error)}`;
      if (!signal.aborted && !isNamespaceTerminating(error))
        recorder.record(cronJob, { type: "Warning", reason: "FailedCreate", message });
      throw error;
    }
  }

  /** Deletes a Job. A running Job is deleted in the foreground, so that it is not reported as missing. */
  async function deleteJob(cronJob: CronJob, job: Job, signal: AbortSignal): Promise<void> {
    const propagationPolicy = isActive(job) ? "Foreground" : "Background";
    if (await client.remove(jobResource, job, { propagationPolicy }, signal)) {
      const message = `Deleted job ${job.metadata.name}`;
      recorder.record(cronJob, { type: "Normal", reason: "SuccessfulDelete", message });
    }
    await waitForDeletion(jobs, objectKey(job), job.metadata.uid, signal);
  }

  function recordEventOnce(key: string, cronJob: CronJob, notice: Notice | undefined): void {
    if (notice === undefined) return;
    const { aboutMs, ...event } = notice;
    const text = `${cronJob.metadata.generation} ${aboutMs} ${event.message}`;
    if (told.get(key) === text) return;
    told.set(key, text);
    recorder.record(cronJob, event);
  }

  return defineController(context, {
    name: "cron-job",
    concurrency: 4,
    for: cronJobResource,
    owns: [jobResource],
    reconcile,
  });
}
