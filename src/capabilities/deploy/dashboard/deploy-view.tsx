/**
 * The page `#/deploy`. Its path may be `compose`, `yaml`, `image` with the name of an image to begin with, or `edit` with
 * the namespace, resource and name of a workload.
 */
import { nameOnPage } from "#dashboard/parts/application-link.tsx";
import { DeployTabs } from "#dashboard/parts/deploy-tabs.tsx";
import { onDemand } from "#dashboard/parts/on-demand.tsx";
import { OriginNotice } from "#dashboard/parts/origin-notice.tsx";
import { Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { ObjectPlace } from "#dashboard/routes.ts";
import { connection, workloads } from "#dashboard/store.ts";
import { DeployImageForm, EditImageForm } from "./deploy-image-form.tsx";
import { readEdited } from "./read-edited.ts";

const ManifestEditor = onDemand(() =>
  import("#dashboard/views/manifest-editor.tsx").then((code) => code.ManifestEditor),
);

const tabsByFormat = { compose: "Compose file", yaml: "YAML" } as const;

export function DeployView({ path }: { readonly path: readonly string[] }) {
  const [tab, first, resource, name] = path;
  if (tab === "edit" && first && resource && name) return <EditView workload={{ namespace: first, resource, name }} />;
  const format = tab === "compose" || tab === "yaml" ? tab : undefined;
  return (
    <Page title="Deploy" back={{ to: { view: "workloads" }, label: "Applications" }}>
      <DeployTabs current={format === undefined ? "Image" : tabsByFormat[format]} />
      {format === undefined ? <DeployImageForm givenImage={first} /> : <ManifestEditor format={format} />}
    </Page>
  );
}

function EditView({ workload }: { readonly workload: ObjectPlace }) {
  const answer = useAnswer((api) => readEdited(api.send, workload), connection.value.type);
  // Headings leave out the namespace.
  const name = nameOnPage(workload).replace(/^.*\//, "");
  const isWholeFile =
    answer.value !== undefined && "place" in answer.value && answer.value.place.resource === "secrets";
  const { namespace, resource } = workload;
  const whole = isWholeFile ? workloads.value.get(`${namespace}/${resource}/${workload.name}`)?.application : undefined;
  return (
    <Page title={`Edit ${whole?.name ?? name}`} back={{ to: { view: "workload", ...workload }, label: name }}>
      <OriginNotice place={workload} isEditing />
      <Answered answer={answer}>
        {(edited) =>
          "form" in edited ? (
            <EditImageForm edited={edited} />
          ) : (
            <>
              <p class="quiet">The form cannot show this application, because {edited.reason}.</p>
              <ManifestEditor format={isWholeFile ? "compose" : "yaml"} edited={edited.place} />
            </>
          )
        }
      </Answered>
    </Page>
  );
}
