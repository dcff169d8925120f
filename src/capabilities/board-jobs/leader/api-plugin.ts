/** The additions of this capability to the API server. */

import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { clusterRole, readVerbs, rule, writeVerbs } from "#apiserver/authorization/bootstrap/rules.ts";
import { runsSubresource } from "../contract/run-table.ts";
import { checkJobPod, protectStatus, warnOfUnheardBoards, warnOfUnheardNamespace } from "./admission.ts";
import { hintAtBoardJobs } from "./cron-job-hint.ts";
import { limitJobs } from "./limit-jobs.ts";
import { refuseUnknownClaims } from "./refuse-unknown-claims.ts";

export const boardJobsApiPlugin: ApiPlugin = {
  admission: {
    authorize: [protectStatus],
    validate: [
      limitJobs,
      refuseUnknownClaims,
      checkJobPod,
      warnOfUnheardBoards,
      warnOfUnheardNamespace,
      hintAtBoardJobs,
    ],
  },
  clusterRoles: [
    // As for a Job, whose pods' logs `view` may read. No role may write the status, which has the admitted pod.
    clusterRole(
      "bramble:board-job-reader",
      [rule(readVerbs, "bramble.io", "boardjobs"), rule(["get"], "bramble.io", `boardjobs/${runsSubresource}`)],
      ["view"],
    ),
    clusterRole("bramble:board-job-writer", [rule(writeVerbs, "bramble.io", "boardjobs")], ["edit"]),
  ],
};
