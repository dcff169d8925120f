/** The buttons for an application's whole life: on its page, in the trash, and on the page of a lost board. */
import type { DashboardExtension } from "../../../dashboard/extension.tsx";
import { onDemand } from "../../../dashboard/parts/on-demand.tsx";

const BoardRecoveryButton = onDemand(() => import("./board-recovery.tsx").then((code) => code.BoardRecoveryButton));

export const applicationsDashboard: DashboardExtension = {
  sections: {
    applicationActions: onDemand(() => import("./application-actions.tsx").then((code) => code.ApplicationActions)),
    rolloutActions: onDemand(() => import("./application-actions.tsx").then((code) => code.RolloutUndo)),
    boardActions: ({ board }) => (board.availability === "offline" ? <BoardRecoveryButton node={board.node} /> : null),
    trash: onDemand(() => import("./deleted-applications.tsx").then((code) => code.DeletedApplications)),
  },
};
