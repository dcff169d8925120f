/** The form that deploys an application from the name of an image, and edits it later. */
import { useContext, useEffect } from "preact/hooks";
import { groupOf } from "#api/api-path.ts";
import { Extensions } from "#dashboard/extension.tsx";
import { ChangeForm, type ChangeFormProps } from "#dashboard/parts/form/change-form.tsx";
import { CheckField, ListField, MarkedField, NamespaceField, TextField } from "#dashboard/parts/form/fields.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { isLoaded, seenNamespaces } from "#dashboard/store.ts";
import { chooseApplicationName, emptyImageForm, emptyVariableRow, type ImageForm } from "../contract/image-form.ts";
import { chooseWorkloadKind } from "../contract/placement.ts";
import { FurtherFields } from "./further-fields.tsx";
import { listLoadedImages } from "./list-offers.ts";
import { PasteField } from "./paste-field.tsx";
import { PlacementFields } from "./placement-fields.tsx";
import { PortFields } from "./port-fields.tsx";
import { type Deployment, prepareDeployment } from "./prepare-deployment.tsx";
import type { EditedApplication } from "./read-edited.ts";

interface Input extends ImageForm {
  readonly pasted: string;
  readonly isForced: boolean;
  readonly agreed?: string | undefined;
  readonly edited?: EditedApplication;
}

interface FieldsProps {
  readonly draft: Draft<Input>;
}

/** These may have passwords, so the browser does not store them. */
const secretFields = ["variables", "command", "more"];
const storedFields = (Object.keys(emptyImageForm) as (keyof ImageForm)[]).filter(
  (field) => !secretFields.includes(field),
);

export function DeployImageForm({ givenImage }: { readonly givenImage: string | undefined }) {
  const initial: Input = { ...emptyImageForm, namespace: chooseNamespace(), pasted: "", isForced: false };
  const draft = useDraft("deploy-image", initial, storedFields);
  useEffect(() => {
    if (givenImage === undefined) return;
    draft.set({ image: givenImage });
    // Otherwise a reload would replace an image that the user has typed since.
    location.replace(hrefOf({ view: "added", name: "deploy" }));
  }, [givenImage]);
  const resource = chooseWorkloadKind(draft.value) === "Deployment" ? "deployments" : "daemonsets";
  const plan = usePlan(draft.value);
  return (
    <section class="card" aria-label="Deploy from an image">
      <ChangeForm
        verb="Deploy"
        needs={[{ verb: "create", group: "apps", resource, namespace: draft.value.namespace.trim() }]}
        draft={draft}
        plan={plan}
        renewalKey={String(isLoaded.value)}
        done={`Deployed ${chooseApplicationName(draft.value)}.`}
      >
        <PasteField text={draft.value.pasted} onChange={(pasted) => draft.set({ pasted })} onRead={draft.set} />
        <ApplicationFields draft={draft} />
      </ChangeForm>
    </section>
  );
}

export function EditImageForm({ edited }: { readonly edited: EditedApplication }) {
  const { workload } = edited;
  const page = hrefOf({ view: "workload", ...workload });
  const kept = useDraft<Input>(`deploy-edit ${page}`, { ...edited.form, pasted: "", isForced: false, edited });
  // The first change keeps the version that it is based on, so that a later one of somebody else is noticed.
  const draft: Draft<Input> = {
    ...kept,
    set: (changed) => kept.set(kept.isEdited ? changed : { ...kept.value, ...changed }),
  };
  const plan = usePlan(draft.value);
  return (
    <section class="card" aria-label={`Edit ${workload.name}`}>
      <ChangeForm
        verb="Save"
        needs={[{ verb: "patch", group: groupOf(workload.resource), ...workload }]}
        draft={draft}
        plan={plan}
        renewalKey={String(isLoaded.value)}
        done={`Saved ${workload.name}.`}
        onCancel={() => (location.hash = page)}
      >
        <ApplicationFields draft={draft} />
      </ChangeForm>
    </section>
  );
}

function usePlan({ edited, isForced, agreed, ...form }: Input): ChangeFormProps["plan"] {
  const format = useContext(Extensions).find((each) => each.format)?.format;
  // A draft of its own survives Reset, a visit to another page, and a reload.
  const unfinished = useDraft<{ readonly keys: readonly string[] }>("deploy-unfinished", { keys: [] }, ["keys"]);
  const { keys } = unfinished.value;
  const begun: Deployment["begun"] = {
    has: (key) => keys.includes(key),
    add: (key) => unfinished.set({ keys: [...new Set([...keys, key])] }),
    delete: (key) => unfinished.set({ keys: keys.filter((each) => each !== key) }),
  };
  return (api) => prepareDeployment(api, { format, form, edited, isForced, agreed, begun });
}

/** Returns `default`, or else the first namespace of a user whose role does not cover `default`. */
function chooseNamespace(): string {
  const seen = seenNamespaces.value ?? [];
  return seen.includes("default") ? "default" : (seen[0] ?? "default");
}

function ApplicationFields({ draft }: FieldsProps) {
  const { edited, isForced, agreed, kind } = draft.value;
  const marked = useContext(MarkedField);
  const isConflict = marked?.field === "isForced";
  const question = marked?.field === "agreed" ? marked.message : agreed;
  return (
    <>
      <ImageFields draft={draft} />
      <PortFields draft={draft} before={edited?.form} />
      <PlacementFields draft={draft} kind={kind} />
      {chooseWorkloadKind(draft.value) === "DaemonSet" && (
        <CheckField
          label="Update gradually"
          hint="A new version goes to one board, then to a tenth, and then to the rest. If it fails, it is undone."
          value={draft.value.isGradual}
          onChange={(isGradual) => draft.set({ isGradual })}
        />
      )}
      <VariableFields draft={draft} />
      <FurtherFields draft={draft} />
      {(isConflict || isForced) && (
        <CheckField
          label="Overwrite the other change"
          value={isForced}
          onChange={(isForced) => draft.set({ isForced })}
        />
      )}
      {question !== undefined && (
        <CheckField
          label="Give this to the users of the namespace"
          value={agreed === question}
          onChange={(isAgreed) => draft.set({ agreed: isAgreed ? question : undefined })}
        />
      )}
    </>
  );
}

function ImageFields({ draft: { value, set } }: FieldsProps) {
  const loaded = useAnswer(listLoadedImages, "").value ?? [];
  return (
    <>
      <TextField
        name="image"
        label="Image"
        hint={`From a registry, such as nginx:1.27${loaded.length > 0 ? `, or loaded into the fleet, such as ${loaded[0]}` : ""}.`}
        suggestions={loaded}
        value={value.image}
        onChange={(image) => set({ image })}
      />
      {value.edited === undefined && (
        <div class="form-row">
          <TextField
            name="name"
            label="Name"
            placeholder={chooseApplicationName({ name: "", image: value.image })}
            value={value.name}
            onChange={(name) => set({ name })}
          />
          <NamespaceField name="namespace" value={value.namespace} onChange={(namespace) => set({ namespace })} />
        </div>
      )}
    </>
  );
}

function VariableFields({ draft: { value, set } }: FieldsProps) {
  return (
    <ListField
      label="Variables"
      hint="Viewers see no values. Secret also keeps one off your screen, and out of the Compose file. On the application's page, you can later give a variable another value for one board or a group."
      noun="variable"
      emptyRow={emptyVariableRow}
      value={value.variables}
      onChange={(variables) => set({ variables })}
    >
      {(row, setRow, index) => (
        <>
          <TextField
            name={`variables.${index}.name`}
            label="Variable"
            value={row.name}
            onChange={(name) => setRow({ name })}
          />
          <TextField label="Value" isSecret={row.isSecret} value={row.value} onChange={(value) => setRow({ value })} />
          <CheckField label="Secret" value={row.isSecret} onChange={(isSecret) => setRow({ isSecret })} />
        </>
      )}
    </ListField>
  );
}
