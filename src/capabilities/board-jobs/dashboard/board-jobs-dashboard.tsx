/** Adds BoardJobs to the dashboard. Their code is loaded when one is first shown. */
import { apiPath } from "#api/api-path.ts";
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";

const resource = "boardjobs";
const JobsOfBoard = onDemand(() => import("./job-list.tsx").then((code) => code.JobsOfBoard));

export const boardJobsDashboard: DashboardExtension = {
  pages: [
    {
      name: "board-jobs",
      words: "Board jobs",
      section: "Applications",
      purpose: "Run a task on each board, also without a link.",
      guide: "board-jobs",
      usedBy: resource,
      kind: "BoardJob",
      hasObjectPages: true,
      needs: { verb: "list", group: "bramble.io", resource },
      View: onDemand(() => import("./board-jobs-view.tsx").then((code) => code.BoardJobsView)),
    },
  ],
  sections: {
    labelEffects: onDemand(() => import("./job-effects.tsx").then((code) => code.JobEffects)),
    boardSettings({ board }) {
      const first = useAnswer((api) => api.listItems(apiPath({ resource }), { limit: "1" }), "").value;
      return first?.length ? <JobsOfBoard node={board.node} /> : null;
    },
  },
};
