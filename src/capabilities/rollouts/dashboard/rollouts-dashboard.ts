import type { DashboardExtension } from "../../../dashboard/extension.tsx";
import { BoardVariants } from "./board-variants.tsx";
import { ConfigValues } from "./config-values.tsx";
import { WorkloadHistory } from "./workload-history.tsx";
import { WorkloadStaging } from "./workload-staging.tsx";

export const rolloutsDashboard: DashboardExtension = {
  sections: { boardSettings: BoardVariants, config: ConfigValues, rollout: WorkloadStaging, workload: WorkloadHistory },
};
