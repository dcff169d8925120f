/** The page of all ManifestSources, and below it the page that adds one. */
import { useSignal } from "@preact/signals";
import { isAllowedSomewhere } from "#dashboard/link/is-allowed-somewhere.ts";
import { DeployTabs } from "#dashboard/parts/deploy-tabs.tsx";
import { Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { sortByName } from "#lib/by-name.ts";
import { NewSourceForm } from "./new-source-form.tsx";
import { SourceCard } from "./source-card.tsx";
import { listSources } from "./source-requests.ts";

const everyMs = 3_000;

export function SourcesView({ path }: { readonly path: readonly string[] }) {
  if (path[0] !== "new") return <SourceList />;
  return (
    <Page title="Deploy" back={{ to: { view: "workloads" }, label: "Applications" }}>
      <DeployTabs current="Repository" />
      <section class="card">
        <NewSourceForm />
      </section>
    </Page>
  );
}

function SourceList() {
  const namespaces = seenNamespaces.value;
  const changes = useSignal(0);
  const answer = useAnswer((api) => listSources(api, namespaces), `${namespaces} ${changes.value}`, everyMs);
  const create = { verb: "create", group: "bramble.io", resource: "manifestsources" };
  const mayAdd = useAnswer((api) => isAllowedSomewhere(api, create, namespaces ?? []), `${namespaces}`).value;
  const add = (
    <a class="button primary" href={hrefOf({ view: "added", name: "sources", path: ["new"] })}>
      Add a repository
    </a>
  );
  return (
    <Page title="Git" aside={mayAdd && add}>
      <Answered answer={answer}>
        {(sources) =>
          sources.length === 0 ? (
            <section class="card">
              <Nothing>
                The fleet follows no repository yet. It can apply the manifests and Compose files in a repository after
                each push.
              </Nothing>
            </section>
          ) : (
            sortByName(sources, ({ metadata }) => `${metadata.name} ${metadata.namespace}`).map((source) => (
              <SourceCard key={source.metadata.uid} source={source} onChanged={() => (changes.value += 1)} />
            ))
          )
        }
      </Answered>
    </Page>
  );
}
