import { describe, expect, it } from "vitest";
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { formatTime } from "#api/meta/time.ts";
import { makeCronJob, makeJob, makePod } from "#test/support/client/objects.ts";
import { controllerReference } from "../pod-from-template.ts";
import { buildScheduledJob } from "./owned-jobs.ts";
import { planCronJob } from "./plan.ts";
import { eventsForEndedJobs } from "./status.ts";

const created = "2026-01-01T00:00:30Z";
const ms = (time: string) => Date.parse(`2026-01-01T${time}Z`);
const cron = (spec = {}, status = {}) =>
  makeCronJob("tick", { metadata: { creationTimestamp: created }, spec, status });
const lastAt = (time: string) => ({ lastScheduleTime: `2026-01-01T${time}Z` });

function made(time: string, end?: "Complete" | "Failed"): Job {
  const job = buildScheduledJob(cron(), ms(time));
  const condition = { type: end ?? "", status: "True" as const };
  const startTime = formatTime(ms(time));
  const status = end === undefined ? {} : { startTime, completionTime: startTime, conditions: [condition] };
  return { ...makeJob(job.metadata.name), metadata: { ...job.metadata, uid: job.metadata.name }, status };
}

function podOf(job: Job, nodeName: string | undefined, phase: "Pending" | "Running", status = {}): Pod {
  const metadata = { ownerReferences: [controllerReference(job)] };
  return makePod(`${job.metadata.name}-x`, { metadata, spec: { nodeName }, status: { phase, ...status } });
}

const fleet = { isAway: (board: string) => board === "away" };

function step(spec: object, status: object, time: string, jobs: readonly Job[] = [], pods?: readonly Pod[]) {
  const running = jobs.map((job) => podOf(job, "b1", "Running"));
  return planCronJob({ ...fleet, cronJob: cron(spec, status), jobs, pods: pods ?? running, nowMs: ms(time) });
}

describe("a CronJob", () => {
  it("makes a Job that is named after its time", () => {
    expect(step({}, {}, "00:00:59")).toEqual({ type: "rest", recheckMs: 1000, notice: undefined });
    expect(step({}, {}, "00:01:00")).toMatchObject({ type: "start", atMs: ms("00:01:00") });
    const spec = {
      timeZone: "Asia/Kolkata",
      jobTemplate: { metadata: { labels: { a: "b" } }, spec: makeJob("x").spec },
    };
    expect(buildScheduledJob(cron(spec), ms("00:01:00")).metadata).toMatchObject({
      name: "tick-29453761",
      labels: { a: "b" },
      annotations: { "batch.kubernetes.io/cronjob-scheduled-timestamp": "2026-01-01T05:31:00+05:30" },
      ownerReferences: [{ kind: "CronJob", name: "tick", controller: true }],
    });
  });

  it("finds out from its Jobs what runs, and when it last did", () => {
    const jobs = [made("00:01:00", "Complete"), made("00:03:00"), made("00:02:00")];
    expect(step({}, lastAt("00:01:00"), "00:03:01", jobs)).toMatchObject({
      type: "record",
      status: {
        active: [{ name: "tick-29453762" }, { name: "tick-29453763" }],
        lastScheduleTime: "2026-01-01T00:03:00Z",
        lastSuccessfulTime: "2026-01-01T00:01:00Z",
      },
    });
  });

  it("tells what has become of them", () => {
    const active = ["00:01:00", "00:02:00", "00:03:00"].map((time) => made(time).metadata);
    const jobs = [made("00:01:00", "Failed"), made("00:02:00")];
    expect(eventsForEndedJobs(cron({}, { active }), jobs).map(({ message }) => message)).toEqual([
      "Saw completed job: tick-29453761, condition: Failed",
      "Active job went missing: tick-29453763",
    ]);
  });

  it.each([
    ["Allow", { type: "start", atMs: ms("00:02:00") }],
    ["Forbid", { type: "rest", notice: { reason: "JobAlreadyActive" } }],
    ["Replace", { type: "remove", jobs: [{ metadata: { name: "tick-29453761" } }] }],
  ])("does with a Job that still runs what its policy says: %s", (concurrencyPolicy, expected) => {
    const jobs = [made("00:01:00")];
    const { apiVersion, kind, metadata } = made("00:01:00");
    const { name, namespace, uid } = metadata;
    const status = { ...lastAt("00:01:00"), active: [{ apiVersion, kind, name, namespace, uid }] };
    expect(step({ concurrencyPolicy }, status, "00:02:00", jobs)).toMatchObject(expected);
  });

  it("keeps as many Jobs that have ended as it says, those of people among them", () => {
    const times = ["00:01:00", "00:02:00", "00:03:00", "00:04:00"];
    const jobs = [
      ...times.map((time) => made(time, "Complete")),
      made("00:05:00", "Failed"),
      made("00:06:00", "Failed"),
    ];
    const status = { ...lastAt("00:06:00"), lastSuccessfulTime: "2026-01-01T00:04:00Z" };
    const names = (spec: object) => {
      const next = step(spec, status, "00:06:00", jobs);
      return next.type === "remove" ? next.jobs.map(({ metadata }) => metadata.name.slice(-1)) : next.type;
    };
    expect(names({})).toEqual(["1", "5"]);
    expect(names({ successfulJobsHistoryLimit: 0, failedJobsHistoryLimit: 2 })).toEqual(["1", "2", "3", "4"]);
  });
});

describe("a CronJob that has missed times", () => {
  it.each([
    ["starts the last of them", {}, "01:00:30", { type: "start", atMs: ms("01:00:00"), notice: undefined }],
    ["and warns where there are many", {}, "10:00:30", { type: "start", notice: { reason: "TooManyMissedTimes" } }],
    ["none beyond its deadline", { startingDeadlineSeconds: 20 }, "01:00:30", { notice: { reason: "MissSchedule" } }],
    ["one within it", { startingDeadlineSeconds: 30, schedule: "@hourly" }, "01:00:29", { type: "start" }],
    ["none while it is suspended", { suspend: true }, "01:00:30", { type: "rest", recheckMs: undefined }],
  ])("%s", (_, spec, time, expected) => {
    expect(step(spec, {}, time)).toMatchObject(expected);
  });

  it("says which time it missed", () => {
    expect(step({ startingDeadlineSeconds: 20 }, {}, "01:00:30")).toMatchObject({
      notice: { message: "Missed scheduled time to start a job: Thu, 01 Jan 2026 01:00:00 +0000" },
    });
  });
});

describe("a CronJob whose last run waits", () => {
  const job = made("00:01:00");
  const { name, namespace, uid } = job.metadata;
  const status = { ...lastAt("00:01:00"), active: [{ apiVersion: "batch/v1", kind: "Job", name, namespace, uid }] };
  const init = { name: "init", image: "", imageID: "", ready: false, restartCount: 0, state: { running: {} } };
  const unscheduled = [podOf(job, undefined, "Pending")];

  it.each([
    ["for a board", unscheduled, "skip skip skip"],
    ["on a board that is away", [podOf(job, "away", "Pending")], "skip skip skip"],
    ["for its image", [podOf(job, "b1", "Pending")], "skip skip remove"],
    ["for its pod", [], "skip skip remove"],
    ["for the board on which it has begun", [podOf(job, "away", "Running")], "start skip remove"],
    ["for its init container", [podOf(job, "b1", "Pending", { initContainerStatuses: [init] })], "start rest remove"],
  ])("%s", (_, pods, steps) => {
    const policies = ["Allow", "Forbid", "Replace"];
    const next = policies.map((concurrencyPolicy) => step({ concurrencyPolicy }, status, "00:02:30", [job], pods).type);
    expect(next.join(" ")).toBe(steps);
  });

  it("gives it a moment, which ends before the deadline of the next", () => {
    expect(step({}, status, "00:02:25", [job], unscheduled)).toMatchObject({ type: "rest", recheckMs: 5_000 });
    expect(step({ startingDeadlineSeconds: 10 }, status, "00:02:05", [job], unscheduled).type).toBe("skip");
  });

  it("counts each wait from zero, and is not stopped by a time from a wrong clock", () => {
    const skippedRuns = { count: 9, lastTime: "2031-01-01T00:00:00Z" };
    expect(step({}, { ...status, skippedRuns }, "00:02:30", [job], unscheduled)).toMatchObject({
      status: { skippedRuns: { count: 1, lastTime: "2026-01-01T00:02:00Z" } },
    });
  });

  it("deletes a later run only if nothing shows that it has begun", () => {
    const later = made("00:02:00");
    const next = (ofJob: Job["status"], ofPod: object = {}) => {
      const pods = [...unscheduled, podOf(later, "b1", "Pending", ofPod)];
      return step({}, status, "00:02:30", [job, { ...later, status: ofJob }], pods);
    };
    expect(next({})).toMatchObject({ type: "skip", jobs: [later] });
    const crashing = { ...init, restartCount: 1, state: { waiting: { reason: "CrashLoopBackOff" } } };
    const begun = [
      next({ ready: 1 }),
      next({ uncountedTerminatedPods: { failed: ["gone"] } }),
      next({}, { containerStatuses: [init] }),
      next({}, { initContainerStatuses: [crashing] }),
    ];
    expect(begun.map(({ type }) => type)).toEqual(["record", "record", "record", "record"]);
  });

  it("leaves Jobs alone that another program queues", () => {
    const jobTemplate = { spec: { ...job.spec, suspend: true } };
    expect(step({ jobTemplate }, status, "00:02:30", [job], []).type).toBe("start");
  });
});

describe("a CronJob and the clock", () => {
  it("starts nothing while the clock may be wrong", () => {
    expect(planCronJob({ ...fleet, cronJob: cron(), jobs: [], pods: [], nowMs: undefined })).toMatchObject({
      type: "rest",
      recheckMs: 10_000,
      notice: { reason: "ClockNotSet" },
    });
  });

  it("shows a long wait for the date, also under a new leader, until the date is known", () => {
    const plan = (cronJob: ReturnType<typeof cron>, ranMs: number, nowMs?: number) =>
      planCronJob({ ...fleet, cronJob, jobs: [], pods: [], nowMs, ranMs });
    const status = { skippedRuns: { count: 0, because: "the fleet does not know the date", awaits: "Date" as const } };
    expect(plan(cron(), 10 * 60_000).type).toBe("rest");
    expect(plan(cron(), 11 * 60_000)).toEqual({ type: "record", status });
    expect(plan({ ...cron(), status }, 0).type).toBe("rest");
    expect(plan({ ...cron(), status }, 0, Date.UTC(2027, 0))).toEqual({
      type: "record",
      status: { skippedRuns: { count: 0 } },
    });
  });

  it("waits where the clock was set back, until it shows a new time", () => {
    expect(step({}, lastAt("03:00:00"), "02:00:00")).toMatchObject({ type: "rest" });
    expect(step({}, lastAt("03:00:00"), "03:00:59")).toMatchObject({ type: "rest" });
    expect(step({}, lastAt("03:00:00"), "03:01:00")).toMatchObject({ type: "start" });
  });

  it("does not wait for years where the clock was", () => {
    const status = { lastScheduleTime: "2031-01-01T00:00:00Z" };
    expect(step({}, status, "02:00:30")).toEqual({ type: "record", status: lastAt("02:00:30") });
  });

  it.each([
    ["never comes", { schedule: "0 0 30 2 *" }, "InvalidSchedule"],
    ["cannot be read", { schedule: "soon" }, "UnparseableSchedule"],
  ])("is told of a schedule that %s", (_, spec, reason) => {
    expect(step(spec, {}, "01:00:00")).toMatchObject({ type: "rest", recheckMs: undefined, notice: { reason } });
  });
});
