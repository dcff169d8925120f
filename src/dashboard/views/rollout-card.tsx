/** The card of a workload's rollout, or of a Job's progress. */
import type { ComponentChildren } from "preact";
import { Sections } from "../extension.tsx";
import { ProgressBar } from "../parts/progress.tsx";
import type { WorkloadState } from "../state/fleet-state.ts";
import { workloadProgress } from "../state/workload-progress.ts";

export interface RolloutCardProps {
  readonly workload: WorkloadState;
  /** Set on a page with several services. */
  readonly isNamed?: boolean;
  readonly buttons?: ComponentChildren;
}

export function RolloutCard({ workload, isNamed = false, buttons }: RolloutCardProps) {
  const heading = workload.resource === "jobs" ? "Progress" : isNamed ? `Rollout of ${workload.name}` : "Rollout";
  return (
    <section class="card stack rollout" aria-label={heading}>
      <div class="card-head">
        <h2>{heading}</h2>
        <ProgressBar progress={workloadProgress(workload)} />
      </div>
      {workload.resource !== "jobs" && <Sections at="rollout" props={{ workload, buttons }} />}
    </section>
  );
}
