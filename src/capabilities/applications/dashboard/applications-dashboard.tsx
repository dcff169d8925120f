/** The buttons for an application's whole life: on its page, in the trash, and on the page of a lost board. */

import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import type { BoardState } from "#dashboard/state/fleet-state.ts";
import { claims } from "#dashboard/store.ts";

const BoardRecoveryButton = onDemand(() => import("./board-recovery.tsx").then((code) => code.BoardRecoveryButton));

export const applicationsDashboard: DashboardExtension = {
  sections: {
    applicationActions: onDemand(() => import("./application-actions.tsx").then((code) => code.ApplicationActions)),
    rolloutActions: onDemand(() => import("./application-actions.tsx").then((code) => code.RolloutUndo)),
    revisionActions: onDemand(() => import("./application-actions.tsx").then((code) => code.ReturnToRevision)),
    boardActions: ({ board }) => (hasLostData(board) ? <BoardRecoveryButton node={board.node} /> : null),
    trash: onDemand(() => import("./deleted-applications.tsx").then((code) => code.DeletedApplications)),
  },
};

/** A board that has replaced another is online, and lacks that one's data. */
function hasLostData({ node, availability }: BoardState): boolean {
  return availability === "offline" || [...claims.value.values()].some((each) => each.node === node && each.isMissing);
}
