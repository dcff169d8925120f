import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const BoardDevices = onDemand(() => import("./board-devices.tsx").then((code) => code.BoardDevices));
const DevicesView = onDemand(() => import("./devices-view.tsx").then((code) => code.DevicesView));
const needs = { verb: "list", group: "bramble.io", resource: "devices" };

export const devicesDashboard: DashboardExtension = {
  pages: [
    {
      name: "hardware",
      // The form for a name uses the list's scan, which has asked every board.
      subjectLength: 0,
      words: "Devices",
      section: "Boards",
      purpose: "Give applications a USB stick, a camera or pins.",
      guide: "use-devices",
      usedBy: "devices",
      View: DevicesView,
      needs,
      kind: "Device",
    },
  ],
  sections: { boardHardware: BoardDevices },
};
