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
    return holdingsOfPods(selectJobPods(name, await list(boardJobResource)));
  },
};
