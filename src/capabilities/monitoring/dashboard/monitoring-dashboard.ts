/** Adds the alert receivers to the dashboard. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

export const monitoringDashboard: DashboardExtension = {
  pages: [
    {
      name: "alerts",
      words: "Alerts",
      section: "Settings",
      purpose: "Get a message when something needs you.",
      guide: "monitoring#alerts",
      View: onDemand(() => import("./alerts-view.tsx").then((code) => code.AlertsView)),
      needs: { verb: "list", group: "bramble.io", resource: "alertreceivers" },
      kind: "AlertReceiver",
    },
  ],
  firstStep: () => import("./first-step.ts").then((code) => code.alertStep),
};
