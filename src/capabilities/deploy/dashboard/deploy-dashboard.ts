import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const View = onDemand(() => import("./deploy-view.tsx").then((code) => code.DeployView));
const WorkloadBoards = onDemand(() => import("./workload-boards.tsx").then((code) => code.WorkloadBoards));

export const deployDashboard: DashboardExtension = {
  pages: [
    {
      name: "deploy",
      words: "Deploy",
      section: "Applications",
      guide: "dashboard#deploy-an-application",
      isUnlisted: true,
      View,
    },
  ],
  sections: { workloadSettings: WorkloadBoards },
};
