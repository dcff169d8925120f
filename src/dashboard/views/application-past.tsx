/** The one place for an application's past: what has happened, its revisions, and its events. */

import { useSignal } from "@preact/signals";
import { Sections } from "../extension.tsx";
import { Choices } from "../parts/page.tsx";
import type { ApplicationState } from "../state/applications.ts";
import type { WorkloadState } from "../state/fleet-state.ts";
import { hidden } from "../store.ts";
import { ObjectEvents } from "./event-list.tsx";

type View = "What happened" | "Revisions" | "Events";

const revisedResources = ["deployments", "daemonsets", "statefulsets"];

interface ApplicationPastProps {
  readonly application: ApplicationState;
  readonly project: WorkloadState | undefined;
}

export function ApplicationPast({ application, project }: ApplicationPastProps) {
  const chosen = useSignal<View | undefined>(undefined);
  // Each service of a larger application has its events on its own page, and without a Project also its revisions.
  const workload = application.workloads.length === 1 ? application.workloads[0] : undefined;
  const revised = project ?? (revisedResources.includes(workload?.resource ?? "") ? workload : undefined);
  const views: View[] = [];
  if (!hidden.value.has("history")) views.push("What happened");
  if (revised !== undefined) views.push("Revisions");
  if (workload !== undefined) views.push("Events");
  const view = views.find((each) => each === chosen.value) ?? views[0];
  if (view === undefined) return null;
  return (
    <section class="card stack" aria-labelledby="history">
      <div class="card-head">
        <h2 id="history">History</h2>
        {views.length > 1 && (
          <Choices
            label="View of the history"
            options={views.map((value) => ({ value, words: value }))}
            value={view}
            onChange={(value) => (chosen.value = value)}
          />
        )}
      </div>
      {view === "What happened" && <Sections at="applicationPast" props={{ application }} />}
      {view === "Revisions" && revised && <Sections at="workloadRevisions" props={{ workload: revised }} />}
      {view === "Events" && workload && <ObjectEvents {...workload} />}
    </section>
  );
}
