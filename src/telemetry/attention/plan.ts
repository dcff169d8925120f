/** Computes all current problems that need a person's attention, anew after each change. */

import type { CronJob } from "../../api/kinds/batch/cron-job.ts";
import type { Job } from "../../api/kinds/batch/job.ts";
import type { Node } from "../../api/kinds/node.ts";
import type { PersistentVolume } from "../../api/kinds/persistent-volume.ts";
import type { Pod } from "../../api/kinds/pod.ts";
import { controllerOf } from "../../api/meta/owner.ts";
import type { Attention } from "../../protocol/telemetry/news.ts";
import type { WorkloadTelemetry } from "../../protocol/telemetry/workload-telemetry.ts";
import type { BoardPresence } from "../topics/fleet-view.ts";
import { boardTroubles, type HeardMetrics } from "./board-troubles.ts";
import { scheduleTrouble } from "./schedule-troubles.ts";
import type { Trouble } from "./trouble.ts";
import { unclaimedVolume } from "./unclaimed-volumes.ts";
import { waitingPods } from "./waiting-pods.ts";
import { podTrouble, rolloutTrouble, type WorkloadState } from "./workload-troubles.ts";

export interface TroubleView {
  readonly nodes: readonly Node[];
  readonly presence: (node: string) => BoardPresence;
  readonly metrics: (node: string) => HeardMetrics | undefined;
  readonly isVoter: (node: string) => boolean;
  readonly pods: readonly Pod[];
  readonly workloads: readonly (WorkloadState & { readonly telemetry: WorkloadTelemetry })[];
  readonly cronJobs: readonly CronJob[];
  readonly jobs: readonly Job[];
  readonly volumes: readonly PersistentVolume[];
  readonly nowMs: number;
}

export interface AttentionPlan {
  /** By the id of their topic. */
  readonly attentions: ReadonlyMap<string, Attention>;
  /** When to look again although nothing may have changed. */
  readonly recheckMs: number | undefined;
}

/**
 * A lasting problem keeps its date. Between two thresholds it remains, so that a fluctuating value does not alarm
 * repeatedly.
 */
export function planAttention(view: TroubleView, before: ReadonlyMap<string, Attention>): AttentionPlan {
  const attentions = new Map<string, Attention>();
  const rechecks: number[] = [];
  const now = new Date(view.nowMs).toISOString();
  const note = (id: string, { since, ...trouble }: Trouble) =>
    attentions.set(id, { ...trouble, since: since ?? before.get(id)?.since ?? now });

  for (const node of view.nodes) {
    const { name } = node.metadata;
    const found = boardTroubles({
      node,
      presence: view.presence(name),
      metrics: view.metrics(name),
      isVoter: view.isVoter(name),
      nowMs: view.nowMs,
      lasts: (kind) => before.has(boardId(name, kind)),
    });
    for (const [kind, trouble] of found.troubles) note(boardId(name, kind), trouble);
    if (found.recheckMs !== undefined) rechecks.push(found.recheckMs);
  }
  const isOffline = (node: string) => view.presence(node).state === "offline";
  const waiting = waitingPods(view.pods, isOffline, view.nowMs);
  for (const [id, trouble] of waiting.troubles) note(id, trouble);
  if (waiting.recheckMs !== undefined) rechecks.push(waiting.recheckMs);
  for (const pod of view.pods) {
    const trouble = podTrouble(pod);
    if (trouble !== undefined) note(`pod.${pod.metadata.namespace ?? ""}.${pod.metadata.name}`, trouble);
  }
  for (const workload of view.workloads) {
    const trouble = rolloutTrouble(workload, workload.telemetry, isOffline);
    const { resource, namespace, name } = workload;
    if (trouble !== undefined) note(`rollout.${namespace}.${resource}.${name}`, trouble);
  }
  const jobsByOwner = Map.groupBy(view.jobs, (job) => controllerOf(job)?.uid);
  for (const cronJob of view.cronJobs) {
    const { uid, namespace = "", name } = cronJob.metadata;
    const trouble = scheduleTrouble(cronJob, jobsByOwner.get(uid) ?? []);
    const id = `schedule.${namespace}.${name}`;
    // The problem began with the first of the runs that failed, which may be gone.
    const since = before.get(id)?.since ?? trouble?.since;
    if (trouble !== undefined) note(id, { ...trouble, ...(since !== undefined && { since }) });
  }
  for (const volume of view.volumes) {
    const trouble = unclaimedVolume(volume);
    if (trouble !== undefined) note(`volume.${volume.metadata.name}`, trouble);
  }
  return { attentions, recheckMs: rechecks.length === 0 ? undefined : Math.min(...rechecks) };
}

function boardId(node: string, kind: string): string {
  return `node.${node}.${kind}`;
}
