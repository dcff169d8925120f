import { siteLabel } from "../../../api/board-labels.ts";
import type { DashboardExtension } from "../../../dashboard/extension.tsx";
import { onDemand } from "../../../dashboard/parts/on-demand.tsx";
import { Page } from "../../../dashboard/parts/page.tsx";
import { boards } from "../../../dashboard/store.ts";

const SiteCards = onDemand(() => import("./site-cards.tsx").then((code) => code.SiteCards));

/** Only administrators may read the overview, which has the sites. */
const needs = { verb: "*", group: "*", resource: "*" };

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
