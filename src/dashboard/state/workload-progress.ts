/** Computes the progress of a rollout: as a fraction and as a text. */
import type { Verdict } from "#protocol/telemetry/verdict.ts";
import type { PodState, WorkloadState } from "./fleet-state.ts";
import type { Tone } from "./tone.ts";

export interface Progress {
  /** The completed fraction, from 0 to 1. An undone rollout has none. */
  readonly share?: number;
  readonly words: string;
  readonly tone: Tone;
}

const verdictTones: Readonly<Record<Verdict["state"], Tone>> = {
  Running: "good",
  Updating: "busy",
  Degraded: "warning",
  Unknown: "quiet",
  Down: "bad",
  Stopped: "quiet",
};

export function verdictTone({ state }: Verdict): Tone {
  return verdictTones[state];
}

/** Returns the progress of a Job or a rollout. Its colour shows the application's overall status. */
export function workloadProgress(workload: WorkloadState): Progress {
  const tone = verdictTone(workload.verdict);
  const { result, seen } = workload.outcome ?? {};
  if (result === "Undone" && !seen) return { words: "undone", tone: "bad" };
  if (result === "Undoing") return { words: "being undone", tone: "bad" };
  return { ...(workload.resource === "jobs" ? jobProgress(workload) : rolloutProgress(workload)), tone };
}

function jobProgress({ desired, available, complete }: WorkloadState): Omit<Progress, "tone"> {
  if (complete) return { share: 1, words: "complete" };
  return { share: Math.min(available / Math.max(desired, 1), 1), words: `${available} of ${desired} completed` };
}

function rolloutProgress(workload: WorkloadState): Omit<Progress, "tone"> {
  const { updated, available, complete, boards, suspended } = workload;
  // The workload counts only the boards that are online, and a board that runs its pinned version as updated.
  const pinned = boards?.filter(({ step, state }) => step === "pinned" && state !== "offline") ?? [];
  const desired = Math.max(0, workload.desired - pinned.length);
  const offline = boards?.filter(({ state }) => state === "offline").length ?? 0;
  const failed = boards?.filter(({ state }) => state === "failed").length ?? 0;
  const done = Math.max(0, Math.min(updated, available) - pinned.filter(({ state }) => state === "updated").length);
  const share = complete ? 1 : desired === 0 ? 0 : Math.min(done / desired, 1);
  const words = [
    complete
      ? "complete"
      : `${done} of ${desired} ${updated >= desired && boards === undefined ? "available" : "updated"}`,
    ...(pinned.length > 0 ? [`${pinned.length} pinned`] : []),
    ...(offline > 0 ? [`${offline} offline${workload.outcome?.result === "Undone" ? "" : ", updated when back"}`] : []),
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(suspended === true ? ["paused"] : []),
  ].join(", ");
  return { share, words };
}

/** Whether a version is on its way to the boards, or was stopped on that way. A pod that fails later is no rollout. */
export function isRollingOut(workload: WorkloadState): boolean {
  const { resource, complete, staging, verdict, versions = [] } = workload;
  if (resource === "jobs" || resource === "cronjobs" || verdict.state === "Stopped") return false;
  if (resource === "projects" && workload.boards === undefined) return false;
  if (staging?.phase === "Stopped" || staging?.approval !== undefined) return true;
  if (complete) return false;
  const hasOldPods = versions.some(({ current, boards, offline, pinned = 0 }) => !current && boards > offline + pinned);
  return verdict.state === "Updating" || staging?.phase === "Progressing" || hasOldPods;
}

/** Whether the card of the rollout comes first on the application's page: until somebody has seen how it ended. */
export function isRolloutUrgent(workload: WorkloadState): boolean {
  const { resource, boards, staging, outcome, verdict } = workload;
  if (resource === "projects" && boards === undefined) return false;
  const isWatched = staging?.phase === "Progressing" && staging.stages !== undefined && verdict.state !== "Stopped";
  return isRollingOut(workload) || isWatched || outcome?.seen === false;
}

/** Returns the pods that a workload owns, in their given order. */
export function ownedPods(
  pods: readonly PodState[],
  { namespace, resource, name }: WorkloadState,
): readonly PodState[] {
  return pods.filter(
    (pod) => pod.namespace === namespace && pod.owner?.resource === resource && pod.owner.name === name,
  );
}

/** The Jobs of a CronJob. */
export function ownedJobs(workloads: Iterable<WorkloadState>, { namespace, resource, name }: WorkloadState) {
  return Array.from(workloads).filter(
    (job) => job.namespace === namespace && job.owner?.resource === resource && job.owner.name === name,
  );
}

/** Counts ready pods (for a Job, completions; for a Project, boards); undefined if there are only CronJobs, which own no pods. */
export function countReady(workloads: readonly WorkloadState[]): { ready: number; desired: number } | undefined {
  const counted = workloads.filter(
    ({ resource, boards }) => resource !== "cronjobs" && (resource !== "projects" || boards),
  );
  if (counted.length === 0) return undefined;
  return {
    ready: counted.reduce((sum, each) => sum + (each.resource === "jobs" ? each.available : each.ready), 0),
    desired: counted.reduce((sum, { boards, desired }) => sum + (boards?.length ?? desired), 0),
  };
}
