/** What the commands for objects do with a BoardJob. */
import type { KindVerbs } from "../../../cli/objects/kind-commands.ts";
import { boardJobResource } from "../contract/board-job.ts";
import { followBoardJob } from "./follow-board-job.ts";
import { printRunLogs } from "./print-run-logs.ts";
import { describeBoardJob, showRuns } from "./show-runs.ts";

export const boardJobVerbs: KindVerbs = {
  showResults: showRuns,
  describe: describeBoardJob,
  printLogs: printRunLogs,
  followRollout: followBoardJob,
  readApproval: (object) => boardJobResource.schema.parse(object).status,
};
