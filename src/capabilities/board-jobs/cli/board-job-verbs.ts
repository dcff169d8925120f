/** What the commands for objects do with a BoardJob. */
import type { KindVerbs } from "#cli/objects/kind-commands.ts";
import { boardJobResource } from "../contract/board-job.ts";
import { followBoardJob } from "./follow-board-job.ts";
import { describeBoardJob } from "./show-runs.ts";

export const boardJobVerbs: KindVerbs = {
  describe: describeBoardJob,
  followRollout: followBoardJob,
  readApproval: (object) => boardJobResource.schema.parse(object).status,
};
