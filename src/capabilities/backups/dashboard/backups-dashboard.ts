/** The backup pages, and the sections that backups add to the storage pages. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const BackupsView = onDemand(() => import("./backups-view.tsx").then((code) => code.BackupsView));
const HostPaths = onDemand(() => import("./host-paths.tsx").then((code) => code.HostPaths));
const ClaimBackups = onDemand(() => import("./unfinished-restores.tsx").then((code) => code.ClaimBackups));

export const backupsDashboard: DashboardExtension = {
  pages: [
    {
      name: "backups",
      words: "Backups",
      section: "Data",
      purpose: "Save data to a disk or a server, and restore it.",
      guide: "backup-and-restore",
      usedBy: "backupschedules",
      View: BackupsView,
      needs: { verb: "list", group: "bramble.io", resource: "backupschedules" },
      kind: "BackupSchedule",
    },
  ],
  sections: { storage: HostPaths, claimSafety: ClaimBackups },
  firstStep: () => import("./first-step.ts").then((code) => code.backupStep),
};
