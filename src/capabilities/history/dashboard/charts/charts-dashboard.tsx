/** Adds the charts to the pages of boards and applications. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const ChartsCard = onDemand(() => import("./charts-card.tsx").then((code) => code.ChartsCard));

export const chartsDashboard: DashboardExtension = {
  sections: {
    boardCharts: ({ node }) => <ChartsCard subject={{ board: node }} />,
    applicationCharts: ({ application: { key, namespace, type, name, workloads } }) =>
      // The runs of a CronJob share the charts on its page.
      workloads[0]?.owner === undefined ? <ChartsCard key={key} subject={{ namespace, type, name }} /> : null,
  },
};
