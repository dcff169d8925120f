/** Objects that a clock has dated while it was a month ahead, seen by a leader whose clock is right. */
import { expect, it } from "vitest";
import type { Job } from "#api/kinds/batch/job.ts";
import { formatTime } from "#api/meta/time.ts";
import { SteadyAges } from "#lib/steady-ages.ts";
import { makeCronJob, makeJob, makePod } from "#test/support/client/objects.ts";
import { VirtualClock } from "#test/support/lib/virtual-clock.ts";
import { buildScheduledJob, jobsBeyondHistoryLimit } from "./cron-job/owned-jobs.ts";
import { planCronJob } from "./cron-job/plan.ts";
import { nextStatus } from "./cron-job/status.ts";
import { observeOldPods } from "./deployment/old-pods.ts";
import { indexWaitMs } from "./job/pod-backoff.ts";
import { availableInMs } from "./pod-availability.ts";
import { planTaintEviction } from "./taint-eviction/plan.ts";

const nowMs = Date.UTC(2027, 0);
const futureMs = nowMs + 30 * 86_400_000;
const future = formatTime(futureMs);
const metadata = { creationTimestamp: future };
const cronJob = makeCronJob("tick", { metadata, spec: { successfulJobsHistoryLimit: 1 } });

function finishedJob(atMs: number): Job {
  const job = buildScheduledJob(cronJob, atMs);
  const status = { startTime: formatTime(atMs), conditions: [{ type: "Complete", status: "True" as const }] };
  return { ...makeJob(job.metadata.name), metadata: job.metadata, status };
}

it("a CronJob runs for the first time", () => {
  const step = planCronJob({
    cronJob,
    jobs: [],
    pods: [],
    isAway: () => false,
    nowMs: nowMs + 5_000,
  });
  expect(step).toMatchObject({ type: "start", atMs: nowMs });
});

it("a CronJob's Job is the first to go, and does not stop the schedule when its time comes near", () => {
  const jobs = [finishedJob(nowMs), finishedJob(futureMs)];
  expect(jobsBeyondHistoryLimit(cronJob, jobs, nowMs)).toEqual([jobs[1]]);
  expect(nextStatus(cronJob, jobs, futureMs - 3_600_000).lastScheduleTime).toBe(formatTime(nowMs));
});

it("a ready pod becomes available", () => {
  const conditions = [{ type: "Ready", status: "True", lastTransitionTime: future }];
  expect(availableInMs(makePod("web", { status: { conditions } }), 10, nowMs)).toBe(0);
});

it("a Job replaces a failed pod", () => {
  expect(indexWaitMs(makePod("run", { metadata, status: { phase: "Failed" } }), nowMs)).toBe(0);
});

it("a deleted pod on a lost board holds no Deployment up", () => {
  const pod = makePod("web", { metadata: { deletionTimestamp: future }, spec: { nodeName: "b1" } });
  expect(observeOldPods([pod], new Set(["b1"]), nowMs).mayRun).toBe(false);
});

it("a pod leaves a lost board", () => {
  const clock = new VirtualClock(nowMs);
  const ages = new SteadyAges(clock);
  const taint = { key: "node.kubernetes.io/unreachable", effect: "NoExecute" } as const;
  const tolerations = [{ ...taint, operator: "Exists", tolerationSeconds: 60 } as const];
  const pods = [makePod("web", { metadata, spec: { nodeName: "b1", tolerations } })];
  const correctMs = (dateMs: number) => ages.correctMs(dateMs, clock.nowMs());
  const plan = () => planTaintEviction([{ taint, sinceMs: futureMs }], pods, () => false, clock.nowMs(), correctMs);
  expect(plan()).toEqual({ evict: [], recheckMs: 60_000 });
  clock.advance(60_000);
  expect(plan().evict).toEqual(pods);
});
