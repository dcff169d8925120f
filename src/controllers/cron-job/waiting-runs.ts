/** Finds the runs of a CronJob that cannot start. Further runs would pile up behind them, and all start together. Pure. */
import type { CronJob } from "#api/kinds/batch/cron-job.ts";
import type { Job } from "#api/kinds/batch/job.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { sameJson } from "#lib/same-json.ts";
import { isManagedElsewhere } from "../job/plan.ts";
import { isActive, scheduledTimeMs } from "./owned-jobs.ts";
import type { Hindrance } from "./skipped-runs.ts";

export interface RunFacts {
  readonly cronJob: CronJob;
  /** Jobs that the CronJob controls. */
  readonly jobs: readonly Job[];
  /** The pods of its scheduled Jobs, also of those that are deleted. */
  readonly pods: readonly Pod[];
  readonly isAway: (board: string) => boolean;
}

export interface Waits {
  /** Why no further run may start; undefined if one may. */
  readonly hindrance: Hindrance | undefined;
  /** Runs that have never started and wait behind an older one, the newest first. They would all start together. */
  readonly pile: readonly Job[];
  /** Runs that have never started, and whose template has changed since. The next run takes their place. */
  readonly outdated: readonly Job[];
}

interface Wait {
  /** `board`: it has none that is online. `start`: it waits for something else. `return`: it has begun on a board that is away. */
  readonly awaits: "board" | "start" | "return";
  readonly text: string;
}

/**
 * What holds back the next run under each policy. A run that has begun on a lost board does not, as the next may find
 * another board; and `Replace` is a way to get rid of a run that hangs.
 */
const blockingWaits: Readonly<Record<CronJob["spec"]["concurrencyPolicy"], readonly Wait["awaits"][]>> = {
  Allow: ["board", "start"],
  Forbid: ["board", "start", "return"],
  Replace: ["board"],
};

export function findWaits(facts: RunFacts): Waits {
  const { cronJob, jobs, pods, isAway } = facts;
  const { concurrencyPolicy, jobTemplate } = cronJob.spec;
  // Such Jobs are meant to wait, in the queue of another program.
  if (jobTemplate.spec.suspend === true) return { hindrance: undefined, pile: [], outdated: [] };
  const podsByJob = Map.groupBy(pods, (pod) => controllerOf(pod)?.uid);
  const runs = jobs
    .filter((job) => isActive(job) && scheduledTimeMs(job) !== undefined)
    .filter((job) => job.spec.suspend !== true && !isManagedElsewhere(job))
    .sort((one, other) => (scheduledTimeMs(other) ?? 0) - (scheduledTimeMs(one) ?? 0))
    .map((job) => ({ job, own: podsByJob.get(job.metadata.uid) ?? [] }));
  const unstarted = runs.filter(({ job, own }) => !hasRunBegun(job, own)).map(({ job }) => job);
  // `Forbid` promises never to overlap, and a board that is away may have started its pod.
  const isOutdated = ({ spec }: Job) =>
    concurrencyPolicy !== "Forbid" && !sameJson(spec.template.spec, jobTemplate.spec.template.spec);
  const [newest] = runs;
  const wait = newest === undefined || isOutdated(newest.job) ? undefined : findWait(newest.job, newest.own, isAway);
  const isBlocking = wait !== undefined && blockingWaits[concurrencyPolicy].includes(wait.awaits);
  return {
    hindrance: isBlocking
      ? { because: wait.text, awaits: wait.awaits === "start" ? "Start" : "Board" }
      : findNamedBoardWait(facts),
    pile: unstarted.slice(0, -1),
    outdated: unstarted.filter(isOutdated),
  };
}

function findWait(job: Job, pods: readonly Pod[], isAway: RunFacts["isAway"]): Wait | undefined {
  const run = `the Job ${job.metadata.name}`;
  if (pods.length === 0) return hasRunBegun(job, pods) ? undefined : { awaits: "start", text: `${run} has no pod` };
  const unfinished = pods.filter((pod) => !isPodFinished(pod));
  if (unfinished.some((pod) => hasStarted(pod) && !isAway(pod.spec.nodeName ?? ""))) return undefined;
  const waiting = unfinished.find((pod) => !hasStarted(pod) && !isTerminating(pod));
  const board = (waiting ?? unfinished[0])?.spec.nodeName;
  if (board !== undefined && isAway(board))
    return {
      awaits: waiting === undefined ? "return" : "board",
      text: `${run} waits for ${board}, which is offline or not ready`,
    };
  if (waiting === undefined) return undefined;
  return board === undefined
    ? { awaits: "board", text: `${run} has found no board` }
    : { awaits: "start", text: `${run} has not started on ${board}` };
}

/** With `nodeName`, a pod is bound although its board is away. It stays until the return, also after its Job's deadline. */
function findNamedBoardWait({ cronJob, pods, isAway }: RunFacts): Hindrance | undefined {
  const { nodeName } = cronJob.spec.jobTemplate.spec.template.spec;
  if (nodeName === undefined || !isAway(nodeName)) return undefined;
  const waiting = pods.find((pod) => pod.spec.nodeName === nodeName && !hasStarted(pod));
  return waiting && { because: `an earlier run waits for ${nodeName}, which is offline or not ready`, awaits: "Board" };
}

/** Also asks the Job's status, because the cache of pods may be behind it, or have lost a pod that is not counted yet. */
function hasRunBegun({ status }: Job, pods: readonly Pod[]): boolean {
  const { succeeded = [], failed = [] } = status.uncountedTerminatedPods ?? {};
  const counts = [status.ready, status.succeeded, status.failed, succeeded.length, failed.length];
  return counts.some((count) => (count ?? 0) > 0) || pods.some((pod) => hasStarted(pod) || hasRunContainer(pod));
}

/** A pod is `Pending` while its init containers run, too. */
function hasStarted({ status: { phase = "Pending", initContainerStatuses = [] } }: Pod): boolean {
  return phase !== "Pending" || initContainerStatuses.some(({ state }) => state.running ?? state.terminated);
}

/** Such a pod may still wait for another container, and so hold back the next run. But it has done work. */
function hasRunContainer({ status: { initContainerStatuses = [], containerStatuses = [] } }: Pod): boolean {
  return [...initContainerStatuses, ...containerStatuses].some(
    ({ state, restartCount }) => restartCount > 0 || (state.running ?? state.terminated) !== undefined,
  );
}
