/** Adds BoardSettings to the dashboard. Their code is loaded when it is first needed. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const resource = "boardsettings";

export const boardSettingsDashboard: DashboardExtension = {
  pages: [
    {
      name: "board-settings",
      words: "Board settings",
      section: "Boards",
      purpose: "Wi-Fi, time zone, SSH keys and more, for many boards at once.",
      guide: "board-settings",
      usedBy: resource,
      kind: "BoardSettings",
      hasObjectPages: true,
      needs: { verb: "list", group: "bramble.io", resource },
      View: onDemand(() => import("./board-settings-view.tsx").then((code) => code.BoardSettingsView)),
    },
  ],
  sections: {
    labelEffects: onDemand(() => import("./settings-of-board.tsx").then((code) => code.SettingsEffects)),
    boardSettings: onDemand(() => import("./settings-of-board.tsx").then((code) => code.SettingsOfBoard)),
  },
};
