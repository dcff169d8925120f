/** The updates on a workload's page: its newer images, the undo of an update, and the choice of its mode. */

import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import { buildPatchAction, isChangeable } from "#dashboard/link/change-workload.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { OpenedForm } from "#dashboard/parts/form/opened-form.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { session } from "#dashboard/store.ts";
import type { ImageUpdate } from "../contract/image-update.ts";
import { isLookPending } from "../contract/newer-image.ts";
import { readUpdateSettings, updateAfterAnnotation } from "../contract/update-settings.ts";
import { listImages } from "../contract/workload-images.ts";
import { NewerImages } from "./newer-images.tsx";
import { FormButton, ModeFields, UndoForm, useOpenForm } from "./update-forms.tsx";
import { buildTarget, findImageUpdate, planMode, requestLook } from "./update-plans.ts";

interface UpdateFacts {
  readonly object: Workload;
  readonly state: ImageUpdate | undefined;
  readonly mode: string;
  readonly isLooking: boolean;
}

interface ControlsProps {
  readonly workload: WorkloadState;
  readonly facts: UpdateFacts;
  readonly onChange: () => void;
}

const modeSentences: Readonly<Record<string, string>> = {
  off: "The fleet does not look for newer images.",
  notify: "The fleet looks for newer images once a day.",
  digest: "The fleet takes new builds of the same tag by itself.",
  patch: "The fleet takes new builds and patch versions by itself.",
  minor: "The fleet takes new builds, and patch and minor versions, by itself.",
};

export function WorkloadUpdates({ workload }: { readonly workload: WorkloadState }) {
  const mayChange = useIsAllowed(buildPatchAction(workload));
  if (!isChangeable(workload)) return null;
  return (
    <>
      <NewerImages workload={workload} />
      {mayChange && <UpdateSettings key={workload.uid} workload={workload} />}
    </>
  );
}

function UpdateSettings({ workload }: { readonly workload: WorkloadState }) {
  const changes = useSignal(0);
  const everyMs = useSignal(60_000);
  const read = async (api: KubeApi) => {
    const facts = await readUpdateFacts(api, workload);
    everyMs.value = facts.isLooking ? 1_500 : 60_000;
    return facts;
  };
  const key = JSON.stringify([workload.images, workload.updates, changes.value, everyMs.value]);
  return (
    <Answered answer={useAnswer(read, key, everyMs.value)}>
      {(facts) => <Controls workload={workload} facts={facts} onChange={() => (changes.value += 1)} />}
    </Answered>
  );
}

async function readUpdateFacts(api: KubeApi, workload: WorkloadState): Promise<UpdateFacts> {
  const [{ body }, state] = await Promise.all([
    api.request({ method: "GET", path: apiPath(workload) }),
    findImageUpdate(api, workload),
  ]);
  const object = body as Workload;
  // The leader's state has the mode of the namespace. The workload's own mode is known before the leader has seen it.
  const mode = readUpdateSettings([object.metadata, getTemplate(object).metadata])?.mode ?? state?.status.mode ?? "off";
  return { object, state, mode, isLooking: mode !== "off" && (state === undefined || isLookPending(state)) };
}

function Controls({ workload, facts, onChange }: ControlsProps) {
  const { object, state, mode, isLooking } = facts;
  const draft = useOpenForm(workload);
  const needs = buildPatchAction(workload);
  const updated = listImages(object).filter(({ taken }) => taken !== undefined);
  const undone = updated.find(({ container }) => draft.value.open === `undo ${container}`);
  return (
    <>
      <p class="quiet" role="status">
        {isLooking ? "The fleet is looking for newer images…" : modeSentences[mode]}
      </p>
      <div class="actions">
        {updated.map(({ container, tag }) => (
          <FormButton key={container} draft={draft} form={`undo ${container}`} needs={needs}>
            {`Undo the update ${updated.length > 1 ? `of ${container}` : `to ${tag}`}`}
          </FormButton>
        ))}
        {state !== undefined && (
          <ActionButton
            label="Look now"
            action={{ verb: "patch", group: "bramble.io", resource: "imageupdates", namespace: workload.namespace }}
            run={async () => session.value && requestLook(session.value.api, state).then(onChange)}
            done="The leader asks the registry."
          />
        )}
        <FormButton draft={draft} form="mode" needs={needs}>
          {mode === "off" ? "Look for updates" : "Update settings"}
        </FormButton>
      </div>
      {undone && <UndoForm key={undone.container} workload={workload} container={undone.container} draft={draft} />}
      {draft.value.open === "mode" && <ModeForm workload={workload} facts={facts} onChange={onChange} />}
    </>
  );
}

function ModeForm({ workload, facts: { object, mode }, onChange }: ControlsProps) {
  const opened = useOpenForm(workload);
  const age = object.metadata.annotations?.[updateAfterAnnotation] ?? "";
  const draft = useDraft(`update mode ${workload.key}`, { mode: mode === "off" ? "notify" : mode, age });
  return (
    <OpenedForm title="Updates of this application">
      <ChangeForm
        verb="Save"
        needs={[buildPatchAction(workload)]}
        draft={draft}
        plan={() => planMode(buildTarget(workload), draft.value)}
        done={`The update settings of ${workload.name} are saved.`}
        then={() => {
          opened.clear();
          onChange();
        }}
        onCancel={opened.clear}
      >
        <ModeFields draft={draft} />
      </ChangeForm>
    </OpenedForm>
  );
}
