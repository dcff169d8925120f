/** The cards about one workload: its rollout on each board, its settings, its data, its pods and its past. */

import { Sections } from "../extension.tsx";
import { EditLink } from "../parts/edit-link.tsx";
import { Age } from "../parts/figures.tsx";
import { Facts } from "../parts/page.tsx";
import { BoardSteps, ProgressBar } from "../parts/progress.tsx";
import { nameKind } from "../state/applications.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { formatCount } from "../state/format-values.ts";
import { boardSteps, ownedPods, workloadProgress } from "../state/workload-progress.ts";
import { podsByName } from "../store.ts";
import { ObjectEvents } from "./event-list.tsx";
import { Owner } from "./pod-view.tsx";
import { PodTable } from "./pods-view.tsx";
import { RolloutActions } from "./workload-actions.tsx";
import { WorkloadImages } from "./workload-images.tsx";

export function WorkloadCards({ workload }: { readonly workload: WorkloadState }) {
  const { namespace, resource, name, autoscaler, owner } = workload;
  const steps = boardSteps(workload);
  const own = ownedPods(podsByName.value, workload);
  return (
    <>
      <section class="card" aria-labelledby="rollout">
        <h2 id="rollout">{resource === "jobs" ? "Progress" : "Rollout"}</h2>
        <div class="rollout">
          <ProgressBar progress={workloadProgress(workload)} />
        </div>
        <Sections at="rollout" props={{ workload }} />
        {steps.length > 0 && <BoardSteps steps={steps} />}
        <RolloutActions workload={workload} />
      </section>
      <WorkloadImages key={`images ${workload.uid}`} workload={workload} />
      <Sections key={`settings ${workload.uid}`} at="workloadSettings" props={{ workload }} />
      <Sections at="applicationData" props={{ workloads: [workload] }} />
      <section class="card" aria-labelledby="workload-pods">
        <h2 id="workload-pods">{formatCount(own.length, "pod")}</h2>
        <PodTable pods={own} label={`Pods of ${name}`} />
      </section>
      <Sections at="workload" props={{ workload }} />
      <section class="card" aria-labelledby="workload-events">
        <h2 id="workload-events">Events</h2>
        <ObjectEvents {...workload} />
      </section>
      <section class="card stack" aria-labelledby="details">
        <div class="card-head">
          <h2 id="details">Details</h2>
          <EditLink place={{ namespace, resource, name }} label="Edit YAML" />
        </div>
        <Facts
          facts={[
            ["Kind", nameKind(resource)],
            ["Namespace", namespace],
            ...(owner === undefined
              ? []
              : [["Controlled by", <Owner key="owner" place={{ namespace, ...owner }} />] as const]),
            ...replicaCounts(workload),
            ...(autoscaler === undefined ? [] : [["Autoscaler", autoscalerText(autoscaler)] as const]),
            ["Age", <Age key="age" atMs={Date.parse(workload.created)} />],
          ]}
        />
      </section>
    </>
  );
}

function replicaCounts({ resource, desired, updated, ready, available }: WorkloadState) {
  if (resource === "jobs") {
    return [
      ["Completions", `${available} of ${desired}`],
      ["Running", updated - available],
    ] as const;
  }
  return [
    ["Desired", desired],
    ["Updated", updated],
    ["Ready", ready],
    ["Available", available],
  ] as const;
}

/** Describes an autoscaler, such as `1 to 5 pods, cpu: 12%/80%`. */
function autoscalerText({ min, max, metrics }: NonNullable<WorkloadState["autoscaler"]>): string {
  return `${min} to ${formatCount(max, "pod")}, ${metrics}`;
}
