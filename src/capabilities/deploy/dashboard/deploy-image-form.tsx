/** The form that deploys an application from the name of an image. */
import { useEffect, useState } from "preact/hooks";
import { ChangeForm } from "../../../dashboard/parts/form/change-form.tsx";
import { CheckField, ListField, NamespaceField, TextField } from "../../../dashboard/parts/form/fields.tsx";
import { type Draft, useDraft } from "../../../dashboard/parts/form/use-draft.ts";
import { useAnswer } from "../../../dashboard/parts/use-answer.tsx";
import { hrefOf } from "../../../dashboard/routes.ts";
import { isLoaded, seenNamespaces } from "../../../dashboard/store.ts";
import { chooseApplicationName, emptyImageForm, emptyVariableRow, type ImageForm } from "../contract/image-form.ts";
import { chooseWorkloadKind } from "../contract/placement.ts";
import { DeviceFields } from "./device-fields.tsx";
import { listLoadedImages } from "./list-offers.ts";
import { PlacementFields } from "./placement-fields.tsx";
import { planDeployment } from "./plan-deployment.ts";
import { PortFields } from "./port-fields.tsx";

interface FieldsProps {
  readonly draft: Draft<ImageForm>;
}

/** Variables and the command may have passwords, so the browser does not store them. */
const storedFields = (Object.keys(emptyImageForm) as (keyof ImageForm)[]).filter(
  (field) => field !== "variables" && field !== "command",
);

export function DeployImageForm({ givenImage }: { readonly givenImage: string | undefined }) {
  const draft = useDraft("deploy-image", { ...emptyImageForm, namespace: chooseNamespace() }, storedFields);
  useEffect(() => {
    if (givenImage === undefined) return;
    draft.set({ image: givenImage });
    // Otherwise a reload would replace an image that the user has typed since.
    location.replace(hrefOf({ view: "added", name: "deploy" }));
  }, [givenImage]);
  const form = draft.value;
  const name = chooseApplicationName(form);
  const namespace = form.namespace.trim();
  const resource = chooseWorkloadKind(form) === "Deployment" ? "deployments" : "daemonsets";
  return (
    <section class="card" aria-label="Deploy from an image">
      <ChangeForm
        verb="Deploy"
        needs={[{ verb: "create", group: "apps", resource, namespace }]}
        draft={draft}
        plan={(api) => planDeployment(api, form)}
        renewalKey={String(isLoaded.value)}
        done={`Deployed ${name}.`}
        then={{ view: "workload", namespace, resource, name }}
      >
        <ImageFields draft={draft} />
        <PortFields draft={draft} />
        <PlacementFields draft={draft} />
        <VariableFields draft={draft} />
        <FurtherFields draft={draft} />
      </ChangeForm>
    </section>
  );
}

/** Returns `default`, or else the first namespace of a user whose role does not cover `default`. */
function chooseNamespace(): string {
  const seen = seenNamespaces.value ?? [];
  return seen.includes("default") ? "default" : (seen[0] ?? "default");
}

function ImageFields({ draft: { value, set } }: FieldsProps) {
  const loaded = useAnswer(listLoadedImages, "").value ?? [];
  return (
    <>
      <TextField
        label="Image"
        hint={`From a registry, such as nginx:1.27${loaded.length > 0 ? `, or loaded into the fleet, such as ${loaded[0]}` : ""}.`}
        suggestions={loaded}
        value={value.image}
        onChange={(image) => set({ image })}
      />
      <div class="form-row">
        <TextField
          label="Name"
          placeholder={chooseApplicationName({ name: "", image: value.image })}
          value={value.name}
          onChange={(name) => set({ name })}
        />
        <NamespaceField value={value.namespace} onChange={(namespace) => set({ namespace })} />
      </div>
    </>
  );
}

function VariableFields({ draft: { value, set } }: FieldsProps) {
  return (
    <ListField
      label="Variables"
      hint="On the application's page, you can later give a variable another value for one board or a group."
      noun="variable"
      emptyRow={emptyVariableRow}
      value={value.variables}
      onChange={(variables) => set({ variables })}
    >
      {(row, setRow) => (
        <>
          <TextField label="Variable" value={row.name} onChange={(name) => setRow({ name })} />
          <TextField label="Value" isSecret={row.isSecret} value={row.value} onChange={(value) => setRow({ value })} />
          <CheckField label="Secret" value={row.isSecret} onChange={(isSecret) => setRow({ isSecret })} />
        </>
      )}
    </ListField>
  );
}

/** The fields that most applications do without. They are folded, unless the draft uses one. */
function FurtherFields({ draft }: FieldsProps) {
  const { value, set } = draft;
  const [isOpen, setOpen] = useState(`${value.volumePath}${value.device}${value.command}` !== "");
  return (
    <details class="folded form-more" open={isOpen} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>Volume, device and command</summary>
      {isOpen && (
        <div class="stack">
          <div class="form-row">
            <TextField
              label="Folder to keep"
              hint="A folder in the container, such as /data. It gets a volume, which outlasts restarts and updates."
              value={value.volumePath}
              onChange={(volumePath) => set({ volumePath })}
            />
            {value.volumePath !== "" && (
              <TextField
                label="Size in GiB"
                value={value.volumeGibibytes}
                onChange={(volumeGibibytes) => set({ volumeGibibytes })}
              />
            )}
          </div>
          <DeviceFields draft={draft} />
          <TextField
            label="Command"
            hint="Replaces the image's command, like the words after the image in docker run."
            value={value.command}
            onChange={(command) => set({ command })}
          />
        </div>
      )}
    </details>
  );
}
