/** Adds the runs of BoardJobs to the agent's pods. Their code is loaded only if the slice has a job. */

import type { AgentExtension, ExtensionHost } from "#agent/extension.ts";
import { StepError } from "#agent/pod/step-error.ts";
import { isRunPod } from "#agent/slice/run-pods.ts";
import { Lazy } from "#lib/lazy.ts";
import type { BoardJobSummary } from "#protocol/board-job-summary.ts";
import type { BoardJobs, BoardJobsOptions } from "./board-jobs.ts";

export interface BoardJobsExtension extends AgentExtension {
  /** Call it when the date has become sure, or has jumped. */
  timeChanged(): void;
  /** The JSON for a voter that has the mark `known`. */
  handIn(known: string | undefined): string;
  summarize(): readonly BoardJobSummary[];
}

export function boardJobsExtension(host: ExtensionHost, options: BoardJobsOptions): BoardJobsExtension {
  const { board, context } = host;
  let jobs: BoardJobs | undefined;
  let hasEngine = false;
  const work = new Lazy(async () => {
    const { openBoardJobs } = await import("./board-jobs.ts");
    jobs = await openBoardJobs(host, options);
    host.readSliceAgain();
    if (hasEngine) jobs.engineReady();
    return jobs;
  });
  const isNeeded = () => board.desired.slice.value.objects.some(({ kind }) => kind === "BoardJob");
  options.holds.changes.subscribe(() => jobs?.wake());
  return {
    async start() {
      if (isNeeded()) await work.get();
    },
    adjustSlice: (view) => jobs?.withRunPods(view) ?? view,
    hasAdded: (uid) => jobs?.findRunner(uid) !== undefined,
    contextFor: (uid) => jobs?.findRunner(uid)?.podContext,
    mayStart: ({ metadata }) => (jobs?.findRunner(metadata.uid)?.isCutOff ? false : undefined),
    // A run that was stopped at its time limit has its grace period.
    mustWait: (pod, other) =>
      other.isEnding && other.workload === pod.workload && jobs?.findRunner(pod.uid) !== undefined,
    neededImages: () => jobs?.runners.flatMap(({ neededImages }) => neededImages) ?? [],
    async checkVolumes({ metadata }) {
      jobs?.findRunner(metadata.uid)?.requireData();
    },
    async prepareContainer({ pod }) {
      if (!isRunPod(pod)) return undefined;
      const runner = jobs?.findRunner(pod.metadata.uid);
      if (runner === undefined) throw new StepError("Interrupted", "the run has ended", { isPassing: true });
      await runner.prepareStart();
      return undefined;
    },
    beforeStop: (pod) =>
      context.isEngineStopping() ? jobs?.findRunner(pod.metadata.uid)?.noteStop().catch(board.onError) : undefined,
    sliceChanged() {
      if (jobs !== undefined) jobs.sliceChanged();
      else if (isNeeded()) work.start(board.onError);
    },
    engineReady() {
      hasEngine = true;
      jobs?.engineReady();
    },
    podSeen({ metadata }, status) {
      if (status !== undefined) jobs?.findRunner(metadata.uid)?.podSeen(status);
    },
    async beforeShutDown() {
      await work.stop();
      for (const runner of jobs?.runners ?? []) await runner.noteStop().catch(board.onError);
    },
    stop: () => work.stop(),
    summarize: () => jobs?.summarize() ?? [],
    timeChanged: () => jobs?.wake(),
    handIn: (known) => jobs?.reports.handIn(known) ?? JSON.stringify({ mark: "", jobs: [] }),
  };
}
