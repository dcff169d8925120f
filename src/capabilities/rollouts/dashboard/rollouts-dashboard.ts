import type { DashboardExtension } from "#dashboard/extension.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";

export const rolloutsDashboard: DashboardExtension = {
  sections: {
    boardGroupActions: onDemand(() => import("./group-actions.tsx").then((code) => code.GroupActions)),
    boardVersion: onDemand(() => import("./group-actions.tsx").then((code) => code.BoardPin)),
    boardSettings: onDemand(() => import("./values/board-variants.tsx").then((code) => code.BoardVariants)),
    config: onDemand(() => import("./values/config-values.tsx").then((code) => code.ConfigValues)),
    rollout: onDemand(() => import("./rollout/workload-rollout.tsx").then((code) => code.WorkloadRollout)),
    workloadSettings: onDemand(() => import("./values/workload-variables.tsx").then((code) => code.WorkloadVariables)),
    workloadRevisions: onDemand(() => import("./workload-history.tsx").then((code) => code.WorkloadHistory)),
    labelEffects: onDemand(() => import("./values/value-effects.tsx").then((code) => code.ValueEffects)),
  },
};
