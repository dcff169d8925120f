import type { DashboardExtension } from "../../extension.tsx";
import { onDemand } from "../../parts/on-demand.tsx";

const AccessView = onDemand(() => import("./access-view.tsx").then((code) => code.AccessView));
const needs = { verb: "list", group: "rbac.authorization.k8s.io", resource: "clusterrolebindings" };

export const accessDashboard: DashboardExtension = {
  pages: [
    {
      name: "access",
      words: "Access",
      section: "Settings",
      purpose: "Who can get in, and what they may do.",
      guide: "dashboard#one-board-devices-and-access",
      View: AccessView,
      needs,
    },
  ],
};
