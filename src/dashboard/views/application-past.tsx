/** The one place for an application's past: what has happened, its revisions, and its events. */
import { useSignal } from "@preact/signals";
import { Sections } from "../extension.tsx";
import { Choices } from "../parts/page.tsx";
import type { ApplicationState } from "../state/applications.ts";
import { hidden } from "../store.ts";
import { ObjectEvents } from "./event-list.tsx";

type View = "What happened" | "Revisions" | "Events";

const revisedResources = ["deployments", "daemonsets", "statefulsets"];

export function ApplicationPast({ application }: { readonly application: ApplicationState }) {
  const chosen = useSignal<View | undefined>(undefined);
  // Each service of a larger application has its revisions and events on its own page.
  const workload = application.workloads.length === 1 ? application.workloads[0] : undefined;
  const views: View[] = [];
  if (!hidden.value.has("history")) views.push("What happened");
  if (revisedResources.includes(workload?.resource ?? "")) views.push("Revisions");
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
      {view === "Revisions" && workload && <Sections at="workloadRevisions" props={{ workload }} />}
      {view === "Events" && workload && <ObjectEvents {...workload} />}
    </section>
  );
}
