import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { session } from "#dashboard/store.ts";

const DemoBanner = onDemand(() => import("./demo-parts.tsx").then((code) => code.DemoBanner));
const PlugButton = onDemand(() => import("./demo-parts.tsx").then((code) => code.PlugButton));

export const demoDashboard: DashboardExtension = {
  sections: {
    everyPage: ({ facts }) => (facts?.isDemo ? <DemoBanner /> : null),
    boardActions: ({ board }) => (session.value?.facts.isDemo ? <PlugButton board={board} /> : null),
  },
};
