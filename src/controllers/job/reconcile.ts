/** Runs the pods of each Job until it has ended, one step at a time. */

import { ApiError } from "#api/api-error.ts";
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { controllerKey, defineController, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Change } from "#client/informer.ts";
import { epochMs } from "#lib/dates.ts";
import { notReadyBoardNames } from "../away-boards.ts";
import { writeOwnerChanges } from "../claim-writer.ts";
import type { ControllerHooks } from "../controller-hooks.ts";
import { indexByControllerUid, indexByNodeName, orphansByNamespace } from "../indexes.ts";
import { KeyedBackoff } from "../keyed-backoff.ts";
import { PodWriter } from "../pod-writer.ts";
import { ActiveTime } from "./active-time.ts";
import { planJobAdoption } from "./claims.ts";
import { isJobFinished } from "./ending.ts";
import { eventsForStatusChange } from "./events.ts";
import { isEnding } from "./job-pod.ts";
import { type JobStep, planJob } from "./plan.ts";
import { type NewPod, podForJob, podNamePrefix } from "./pod-for-job.ts";
import { removeJobFinalizers } from "./release-pods.ts";

const refusalBackoff = { delayMsMin: 1000, delayMsMax: 30_000 };
/** Delay after changes of pods: the pods of a Job start together, and each reconcile counts all of them. */
const gatherMs = 20;
/** The maximum number of steps in one reconcile, so that other Jobs are not starved. */
const stepsMax = 20;

export function jobController(context: ControllerContext, { podCreator }: ControllerHooks = {}): Controller {
  const { client, informers, clock } = context;
  const jobs = informers.for(jobResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const podsByController = pods.cache.indexBy(indexByControllerUid);
  const podsByNode = pods.cache.indexBy(indexByNodeName);
  const orphans = pods.cache.indexBy(orphansByNamespace);
  const recorder = new EventRecorder(context, "job-controller");
  const podWriter = new PodWriter(context, recorder, podCreator);
  const refusals = new KeyedBackoff(refusalBackoff);
  const time = new ActiveTime(clock);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const job = jobs.cache.get(key);
    if (job === undefined || isJobFinished(job)) time.forget(key);
    if (job === undefined) return done;
    const { uid = "", namespace = "" } = job.metadata;
    const claims = planJobAdoption(job, podsByController.get(uid), orphans.get(namespace));
    await writeOwnerChanges(context, { resource: jobResource, object: job }, podResource, claims, signal);
    for (let steps = 0; steps < stepsMax; steps += 1) {
      const current = jobs.cache.get(key);
      if (current === undefined) return done;
      const step = nextStep(key, current);
      if (step.type === "rest") return step.recheckMs === undefined ? done : { kind: "after", delayMs: step.recheckMs };
      await executeStep(current, step, signal);
    }
    return { kind: "after", delayMs: 0 };
  }

  function nextStep(key: string, job: Job): JobStep {
    return planJob({
      job,
      pods: podsByController.get(job.metadata.uid ?? ""),
      boardsAway: notReadyBoardNames(nodes.cache.values()),
      activeMs: time.activeMs(key, job),
      refusedWaitMs: refusals.waitMs(job.metadata.uid ?? "", clock.monotonicMs()),
      nowMs: epochMs(clock.now()),
    });
  }

  async function executeStep(job: Job, step: Exclude<JobStep, { type: "rest" }>, signal: AbortSignal): Promise<void> {
    switch (step.type) {
      case "create":
        return createPods(job, step.pods, signal);
      case "end":
        return podWriter.remove(job, step.pods, signal);
      case "deleteUnneeded":
        await removeJobFinalizers(client, pods, step.pods, signal);
        return podWriter.remove(job, step.pods, signal);
      case "record": {
        const written = await client.updateStatus(jobResource, { ...job, status: step.status }, signal);
        for (const event of eventsForStatusChange(job, step.status)) recorder.record(job, event);
        return jobs.whenCaughtUp(written.metadata.resourceVersion, signal);
      }
      case "release":
        return removeJobFinalizers(client, pods, step.pods, signal);
    }
  }

  /** Creates the pods. If the API refuses one, for example because of a quota, the next attempt is delayed. */
  async function createPods(job: Job, items: readonly NewPod[], signal: AbortSignal): Promise<void> {
    const uid = job.metadata.uid ?? "";
    const podOf = (item: NewPod, name: string) => podForJob(job, item, name);
    const prefixOf = (item: NewPod) => podNamePrefix(job, item);
    try {
      await podWriter.create(job, items, podOf, signal, { isCautious: refusals.hasFailed(uid), prefixOf });
      refusals.recordSuccess(uid);
    } catch (error) {
      if (signal.aborted || !(error instanceof ApiError)) throw error;
      refusals.recordFailure(uid, clock.monotonicMs());
    }
  }

  /** Returns the Jobs with terminating pods on a board that is not Ready. They can stop waiting for those pods. */
  function jobsWaitingForBoard({ object }: Change<Node>): readonly string[] {
    if (isNodeReady(object)) return [];
    const ending = podsByNode.get(object.metadata.name).filter(isEnding);
    return ending.flatMap((pod) => controllerKey(pod, jobResource.kind) ?? []);
  }

  return defineController(context, {
    name: "job",
    concurrency: 4,
    for: jobResource,
    owns: [podResource],
    adopts: (job, { metadata }) => matchesLabelSelector(job.spec.selector, metadata.labels),
    gatherMs,
    watches: [watch(nodes, jobsWaitingForBoard)],
    reconcile,
  });
}
