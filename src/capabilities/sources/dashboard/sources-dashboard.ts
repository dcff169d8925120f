import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

export const sourcesDashboard: DashboardExtension = {
  pages: [
    {
      name: "sources",
      words: "Git",
      section: "Applications",
      purpose: "Deploy what a repository says, at each commit.",
      guide: "deploy-from-git",
      usedBy: "manifestsources",
      kind: "ManifestSource",
      needs: { verb: "list", group: "bramble.io", resource: "manifestsources" },
      View: onDemand(() => import("./sources-view.tsx").then((code) => code.SourcesView)),
    },
  ],
};
