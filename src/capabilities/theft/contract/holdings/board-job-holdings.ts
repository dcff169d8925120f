/** The values that a stolen board had for its BoardJobs, whether or not a run was under way. */
import { ApiError } from "#api/api-error.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { type BoardJob, boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { listOrderedBoards } from "#capabilities/board-jobs/contract/board-job-status.ts";
import { modelPodOf } from "#capabilities/board-jobs/contract/slice-order.ts";
import { type HoldingFinder, holdingsOfPods } from "../holding.ts";

export function selectJobPods(board: string, jobs: readonly BoardJob[]): readonly Pod[] {
  return jobs.filter(({ status }) => listOrderedBoards(status).includes(board)).flatMap((job) => modelPodOf(job) ?? []);
}

export const boardJobHoldings: HoldingFinder = {
  subject: "values of BoardJobs",
  async find({ name, list }) {
    const jobs = await list(boardJobResource).catch((error: unknown) => {
      // A voter of an earlier release does not have the kind.
      if (error instanceof ApiError && error.code === 404) return [];
      throw error;
    });
    return holdingsOfPods(selectJobPods(name, jobs));
  },
};
