/** Adds the history to the dashboard: its page, and its sections on other pages. */
import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

const loadSections = () => import("./timeline-sections.tsx");

export const timelineDashboard: DashboardExtension = {
  pages: [
    {
      name: "history",
      words: "History",
      section: "Attention",
      purpose: "Problems, boots and changes of the last 90 days.",
      guide: "dashboard#what-has-happened",
      View: onDemand(() => import("./history-view.tsx").then((code) => code.HistoryView)),
    },
  ],
  sections: {
    news: onDemand(() => import("./since-last-visit.tsx").then((code) => code.SinceLastVisit)),
    attention: onDemand(() => loadSections().then((code) => code.LastDay)),
    boardPast: onDemand(() => loadSections().then((code) => code.BoardPast)),
    applicationPast: onDemand(() => loadSections().then((code) => code.ApplicationPast)),
  },
};
