/** The cards about one workload: its settings, its data and its pods. */

import { useSignal } from "@preact/signals";
import { Sections } from "../extension.tsx";
import { EditLink } from "../parts/edit-link.tsx";
import { Age } from "../parts/figures.tsx";
import { Facts } from "../parts/page.tsx";
import { nameKind } from "../state/applications.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { formatCount } from "../state/format-values.ts";
import { hasPodProblem } from "../state/pod-health.ts";
import { ownedPods } from "../state/workload-progress.ts";
import { podsByName } from "../store.ts";
import { Owner } from "./pod-view.tsx";
import { PodTable } from "./pods-view.tsx";
import { Scale } from "./workload-actions.tsx";
import { WorkloadImages } from "./workload-images.tsx";

const scalable = new Set(["deployments", "statefulsets", "replicasets"]);
/** Hundreds of pods would bury the cards below them. */
const podsShown = 5;

export function WorkloadCards({ workload }: { readonly workload: WorkloadState }) {
  const { namespace, resource, name, autoscaler, owner } = workload;
  return (
    <>
      <WorkloadImages key={`images ${workload.uid}`} workload={workload} />
      <Sections key={`settings ${workload.uid}`} at="workloadSettings" props={{ workload }} />
      <Sections at="applicationData" props={{ workloads: [workload] }} />
      <WorkloadPods key={`pods ${workload.uid}`} workload={workload} />
      <Sections at="workload" props={{ workload }} />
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

function WorkloadPods({ workload }: { readonly workload: WorkloadState }) {
  const showsAll = useSignal(false);
  const own = ownedPods(podsByName.value, workload);
  const troubledFirst = own.toSorted((one, other) => Number(hasPodProblem(other)) - Number(hasPodProblem(one)));
  return (
    <section class="card stack" aria-labelledby="workload-pods">
      <div class="card-head">
        <h2 id="workload-pods">{formatCount(own.length, "pod")}</h2>
        {scalable.has(workload.resource) && <Scale workload={workload} />}
        {own.length > podsShown && (
          <button type="button" class="button small" onClick={() => (showsAll.value = !showsAll.value)}>
            {showsAll.value ? "Show fewer pods" : "Show all pods"}
          </button>
        )}
      </div>
      <PodTable
        pods={troubledFirst.slice(0, showsAll.value ? undefined : podsShown)}
        label={`Pods of ${workload.name}`}
      />
    </section>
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
