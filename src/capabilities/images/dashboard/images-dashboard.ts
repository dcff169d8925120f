/** Adds the fleet's images to the dashboard. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

export const imagesDashboard: DashboardExtension = {
  pages: [
    {
      name: "images",
      words: "Images",
      section: "Applications",
      purpose: "Which boards have which images, and those that you loaded.",
      guide: "your-own-images",
      usedBy: "loadedimages",
      View: onDemand(() => import("./images-view.tsx").then((code) => code.ImagesView)),
      needs: { verb: "list", group: "bramble.io", resource: "loadedimages" },
    },
  ],
};
