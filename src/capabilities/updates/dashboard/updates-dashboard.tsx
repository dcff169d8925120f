/** Adds image updates to the dashboard. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { workloads } from "#dashboard/store.ts";

export const updatesDashboard: DashboardExtension = {
  pages: [
    {
      name: "updates",
      words: "Image updates",
      section: "Applications",
      purpose: "Newer versions of your applications.",
      guide: "image-updates",
      usedBy: () => workloads.value.values().some(({ updates }) => updates !== undefined),
      View: onDemand(() => import("./updates-view.tsx").then((code) => code.UpdatesView)),
    },
  ],
  sections: {
    fleetActions: UpdatesLink,
    workloadImage: onDemand(() => import("./workload-updates.tsx").then((code) => code.WorkloadUpdates)),
  },
};

function UpdatesLink() {
  const { length } = Array.from(workloads.value.values()).filter(({ updates }) =>
    updates?.some(({ installed, latest }) => installed !== latest),
  );
  if (length === 0) return null;
  return (
    <a class="button" href={hrefOf({ view: "added", name: "updates" })}>
      Image updates: {length}
    </a>
  );
}
