/** Chooses among the pages of BoardJobs by the address. */
import { isAllowedSomewhere } from "#dashboard/link/is-allowed-somewhere.ts";
import { DeployTabs } from "#dashboard/parts/deploy-tabs.tsx";
import { Page } from "#dashboard/parts/page.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { BoardRunsPage } from "./board-runs-page.tsx";
import { JobList } from "./job-list.tsx";
import { JobPage } from "./job-page.tsx";
import { jobsRoute, resource } from "./job-requests.ts";
import { NewJobForm } from "./new-job-form.tsx";

export function BoardJobsView({ path }: { readonly path: readonly string[] }) {
  const [namespace, name, board] = path;
  if (namespace && name) {
    const props = { key: path.join("/"), place: { resource, namespace, name } };
    return board ? <BoardRunsPage {...props} board={board} /> : <JobPage {...props} />;
  }
  if (namespace !== "new") return <ListPage />;
  return (
    <Page title="Deploy" back={{ to: jobsRoute(), label: "Board jobs" }}>
      <DeployTabs current="Job" />
      <section class="card">
        <NewJobForm />
      </section>
    </Page>
  );
}

function ListPage() {
  const namespaces = seenNamespaces.value;
  const create = { verb: "create", group: "bramble.io", resource };
  const mayAdd = useAnswer((api) => isAllowedSomewhere(api, create, namespaces ?? []), `${namespaces}`).value;
  const add = (
    <a class="button primary" href={hrefOf(jobsRoute("new"))}>
      New board job
    </a>
  );
  return (
    <Page title="Board jobs" aside={mayAdd && add}>
      <JobList />
    </Page>
  );
}
