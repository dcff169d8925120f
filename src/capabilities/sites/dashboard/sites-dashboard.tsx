import { siteLabel } from "#api/board-labels.ts";
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { Page } from "#dashboard/parts/page.tsx";
import { boards } from "#dashboard/store.ts";
import { boardListPath } from "#protocol/telemetry/board-list.ts";

const SiteCards = onDemand(() => import("./site-cards.tsx").then((code) => code.SiteCards));

/** The overview has the sites. The list of boards has the same readers, and its module is on the first page anyway. */
const needs = { verb: "get", path: boardListPath };

export const sitesDashboard: DashboardExtension = {
  pages: [
    {
      name: "sites",
      words: "Sites",
      section: "Boards",
      purpose: "Boards in other places, and what runs there without a link.",
      guide: "offline-sites",
      usedBy: () => boards.value.values().some(({ status }) => status?.labels[siteLabel] !== undefined),
      View: SitesView,
      kind: "Site",
      needs,
    },
  ],
};

function SitesView() {
  return (
    <Page title="Sites">
      <SiteCards />
    </Page>
  );
}
