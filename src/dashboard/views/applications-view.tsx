/** All applications. The filter also finds one by the name or the image of a service. */

import { useSignal } from "@preact/signals";
import { Sections } from "../extension.tsx";
import { DeployButton } from "../parts/deploy-button.tsx";
import { Filter, Nothing, Page } from "../parts/page.tsx";
import type { WorkloadState } from "../state/fleet-state.ts";
import { applications, hidden, seenNamespaces } from "../store.ts";
import { ApplicationTable } from "./application-table.tsx";
import { FleetVerdict } from "./fleet-verdict.tsx";

export function ApplicationsView() {
  const text = useSignal("");
  const wanted = text.value.trim().toLowerCase();
  const all = Array.from(applications.value.values());
  const shown = all.filter(({ name, workloads }) =>
    [name, ...workloads.flatMap(listWords)].some((words) => words.includes(wanted)),
  );
  return (
    <Page title="Applications" aside={<DeployButton />}>
      {/* This is the first page of users who may not see boards. */}
      {hidden.value.has("nodes") && (
        <>
          <FleetVerdict />
          <Sections at="news" props={{}} />
        </>
      )}
      {all.length > 0 && (
        <div class="tools">
          <Filter label="Filter applications" value={text.value} onChange={(value) => (text.value = value)} />
        </div>
      )}
      {shown.length > 0 && <ApplicationTable applications={shown} />}
      {shown.length === 0 && all.length > 0 && <Nothing>No applications match.</Nothing>}
      {all.length === 0 && <NoApplications />}
    </Page>
  );
}

function listWords({ key, images, versions = [] }: WorkloadState): readonly string[] {
  return [key, ...images, ...versions.flatMap((version) => version.images)];
}

export function NoApplications() {
  if (seenNamespaces.value?.length === 0)
    return <Nothing>Your roles show the applications of no namespace. Ask an administrator for a role.</Nothing>;
  return <Nothing>No applications yet. Deploy one from an image, a Compose file or git.</Nothing>;
}
