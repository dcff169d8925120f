/** The storage pages, and the section about data on an application's page. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { claims } from "#dashboard/store.ts";

const StorageView = onDemand(() => import("./storage-view.tsx").then((code) => code.StorageView));
const ApplicationData = onDemand(() => import("./application-data.tsx").then((code) => code.ApplicationData));
const PlacementEffects = onDemand(() => import("./placement-effects.tsx").then((code) => code.PlacementEffects));

export const volumesDashboard: DashboardExtension = {
  pages: [
    {
      name: "storage",
      subjectLength: 2,
      words: "Storage",
      View: StorageView,
      section: "Data",
      purpose: "Where applications keep their data, the disks, and the trash.",
      guide: "keep-data",
      usedBy: () => claims.value.size > 0,
      kind: "PersistentVolumeClaim",
    },
  ],
  sections: { applicationData: ApplicationData, placementEffects: PlacementEffects },
};
