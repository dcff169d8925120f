/** The topics of Deployments, StatefulSets, Jobs and CronJobs, from the figures in their status. */

import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { StatefulSet } from "#api/kinds/apps/stateful-set.ts";
import type { CronJob } from "#api/kinds/batch/cron-job.ts";
import { parseCronSchedule } from "#api/kinds/batch/cron-schedule.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { findCondition, isConditionTrue } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { formatTime } from "#api/meta/time.ts";
import { nextRunTime } from "#api/rules/cron-job/schedule-times.ts";
import { findSuccessorFault } from "#api/rules/successor-wait.ts";
import type { RolloutTelemetry } from "#protocol/telemetry/workload-telemetry.ts";

type Figures = Pick<RolloutTelemetry, "desired" | "updated" | "ready" | "available">;

export function deploymentTelemetry({ metadata, spec, status }: Deployment): RolloutTelemetry {
  const figures = {
    desired: spec.replicas ?? 1,
    updated: status.updatedReplicas ?? 0,
    ready: status.readyReplicas ?? 0,
    available: status.availableReplicas ?? 0,
  };
  const isSettled = isGenerationObserved(metadata, status) && (status.replicas ?? 0) === figures.desired;
  const reason = stuckReason(status.conditions);
  return {
    ...buildRolloutTelemetry(metadata, spec.template.spec, figures, isSettled && isFullyRolledOut(figures)),
    ...(reason !== undefined && { reason }),
    suspended: spec.paused === true,
  };
}

function stuckReason(conditions: Deployment["status"]["conditions"]): string | undefined {
  const failure = findCondition(conditions, "ReplicaFailure");
  if (failure?.status === "True") return failure.message || "its pods cannot be created";
  const fault = findSuccessorFault(conditions);
  if (fault !== undefined) return fault.summary;
  const { reason } = findCondition(conditions, "Progressing") ?? {};
  return reason === "ProgressDeadlineExceeded" ? "no further pod became ready within the progress deadline" : undefined;
}

export function statefulSetTelemetry({ metadata, spec, status }: StatefulSet): RolloutTelemetry {
  // Outside an update, the status counts no pod as updated, although all are.
  const isUpToDate = status.updateRevision === status.currentRevision;
  const figures = {
    desired: spec.replicas ?? 1,
    updated: isUpToDate ? status.replicas : (status.updatedReplicas ?? 0),
    ready: status.readyReplicas ?? 0,
    available: status.availableReplicas,
  };
  // The pods below the partition keep their revision.
  const partition = spec.updateStrategy.rollingUpdate?.partition ?? 0;
  const isRolledOut = isFullyRolledOut({ ...figures, updated: figures.updated + partition });
  const reason = findSuccessorFault(status.conditions)?.summary;
  return {
    ...buildRolloutTelemetry(
      metadata,
      spec.template.spec,
      figures,
      isGenerationObserved(metadata, status) && isRolledOut,
    ),
    ...(reason !== undefined && { reason }),
  };
}

/** Builds a Job's payload. `available` counts the succeeded pods, and `desired` the required completions. */
export function jobTelemetry(job: Job): RolloutTelemetry {
  const { metadata, spec, status } = job;
  const figures = {
    desired: spec.completions ?? spec.parallelism ?? 1,
    updated: (status.active ?? 0) + (status.succeeded ?? 0),
    ready: status.ready ?? 0,
    available: status.succeeded ?? 0,
  };
  const failure = findCondition(status.conditions, "Failed");
  const owner = controllerOf(job);
  return {
    ...buildRolloutTelemetry(metadata, spec.template.spec, figures, isConditionTrue(status.conditions, "Complete")),
    ...(failure?.status === "True" && { reason: failure.message || "a pod has failed" }),
    ...(owner?.kind === "CronJob" && { owner: { resource: "cronjobs", name: owner.name } }),
    suspended: spec.suspend === true,
  };
}

/** Builds a CronJob's payload. Its counts are of running Jobs, because a CronJob has no pods of its own. */
export function cronJobTelemetry({ metadata, spec, status }: CronJob, nowMs: number): RolloutTelemetry {
  const active = status.active?.length ?? 0;
  const figures = { desired: active, updated: active, ready: active, available: active };
  const { timeZone, suspend } = spec;
  const schedule = parseCronSchedule(spec.schedule);
  const nextMs = typeof schedule === "string" || suspend ? undefined : nextRunTime(schedule, timeZone ?? "UTC", nowMs);
  return {
    ...buildRolloutTelemetry(metadata, spec.jobTemplate.spec.template.spec, figures, true),
    suspended: suspend,
    schedule: {
      cron: spec.schedule,
      ...(timeZone !== undefined && { timeZone }),
      ...(status.lastScheduleTime !== undefined && { lastRun: status.lastScheduleTime }),
      ...(status.lastSuccessfulTime !== undefined && { lastSuccess: status.lastSuccessfulTime }),
      ...(nextMs !== undefined && { nextRun: formatTime(nextMs) }),
    },
  };
}

function buildRolloutTelemetry(
  { uid = "", creationTimestamp }: ApiObject["metadata"],
  pod: PodSpec,
  figures: Figures,
  complete: boolean,
): RolloutTelemetry {
  return { uid, ...figures, complete, images: imagesOf(pod), created: creationTimestamp ?? formatTime(0) };
}

function isGenerationObserved(
  { generation = 0 }: ApiObject["metadata"],
  { observedGeneration = 0 }: { observedGeneration?: number | undefined },
): boolean {
  return observedGeneration >= generation;
}

function isFullyRolledOut({ desired, updated, available }: Figures): boolean {
  return updated >= desired && available >= desired;
}

export function imagesOf({ containers }: Pick<PodSpec, "containers">): string[] {
  return [...new Set(containers.map(({ image = "" }) => image))];
}
