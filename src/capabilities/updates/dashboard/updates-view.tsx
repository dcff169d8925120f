/** The newer images of all applications, and the form that switches updates on for a namespace. */
import { ApplicationLink } from "#dashboard/parts/application-link.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { NamespaceField } from "#dashboard/parts/form/fields.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Page } from "#dashboard/parts/page.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { isLoaded, workloads } from "#dashboard/store.ts";
import { sortByName } from "#lib/by-name.ts";
import { UsageError } from "#lib/errors.ts";
import { NewerImages } from "./newer-images.tsx";
import { FormButton, ModeFields } from "./update-forms.tsx";
import { planMode } from "./update-plans.ts";

const namespaceRight = { verb: "patch", group: "", resource: "namespaces" };
const emptyInput = { open: "", namespace: "default", mode: "notify", age: "" };

export function UpdatesView() {
  const draft = useDraft("namespace updates", emptyInput);
  const watched = Array.from(workloads.value.values()).filter(({ updates }) => updates !== undefined);
  const button = (
    <FormButton draft={draft} form="mode" needs={namespaceRight}>
      Set up for a namespace
    </FormButton>
  );
  return (
    <Page title="Image updates" aside={button}>
      {draft.value.open === "mode" && <NamespaceForm draft={draft} />}
      {watched.length === 0 && isLoaded.value && (
        <section class="card prose">
          <h2>The fleet does not look for newer images yet</h2>
          <p>
            It can look once a day, and tell you or roll them out. Switch that on for an application on its page. An
            administrator can do it here for a whole namespace.
          </p>
        </section>
      )}
      {sortByName(watched, (workload) => `${hasNewerImage(workload) ? 0 : 1} ${workload.key}`).map((workload) => {
        const { key, namespace, resource, name } = workload;
        return (
          <section class="card" key={key}>
            <h2>
              <ApplicationLink place={{ namespace, resource, name }} />
            </h2>
            <div class="stack">
              <NewerImages workload={workload} />
            </div>
          </section>
        );
      })}
    </Page>
  );
}

function hasNewerImage({ updates = [] }: WorkloadState): boolean {
  return updates.some(({ installed, latest }) => installed !== latest);
}

function NamespaceForm({ draft }: { readonly draft: Draft<typeof emptyInput> }) {
  const name = draft.value.namespace.trim();
  const plan = () => {
    if (name === "") throw new UsageError("Enter a namespace.");
    return planMode({ apiVersion: "v1", kind: "Namespace", name }, draft.value);
  };
  return (
    <section class="card">
      <ChangeForm
        verb="Save"
        needs={[namespaceRight]}
        draft={draft}
        plan={plan}
        done={`The update settings of ${name} are saved.`}
        onCancel={draft.clear}
      >
        <NamespaceField
          hint="The setting applies to all its applications that have none of their own."
          value={draft.value.namespace}
          onChange={(namespace) => draft.set({ namespace })}
        />
        <ModeFields draft={draft} />
      </ChangeForm>
    </section>
  );
}
