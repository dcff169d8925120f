/** Adds the waiting list, and Replace on the page of an offline board. The list's code is loaded when it is first shown. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { administerFleet } from "#dashboard/link/administer-fleet.ts";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const ReplaceLink = onDemand(() => import("./waiting-links.tsx").then((code) => code.ReplaceLink));

export const installDashboard: DashboardExtension = {
  pages: [
    {
      name: "waiting",
      words: "Waiting boards",
      section: "Boards",
      guide: "adding-and-replacing-a-board",
      kind: "WaitingBoard",
      isUnlisted: true,
      needs: administerFleet,
      View: onDemand(() => import("./waiting-view.tsx").then((code) => code.WaitingView)),
    },
  ],
  sections: {
    boardsNotices: onDemand(() => import("./waiting-links.tsx").then((code) => code.WaitingNotice)),
    boardActions: ({ board }) => (board.availability === "offline" ? <ReplaceLink node={board.node} /> : null),
  },
};
