/** The forms that take an update, undo it, and choose which updates the fleet takes by itself. */
import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import type { Action } from "#dashboard/link/kube-api.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { OpenedForm } from "#dashboard/parts/form/opened-form.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import type { NewerImage } from "../contract/image-update.ts";
import { describeNewerImage } from "../contract/newer-image.ts";
import { type ModeInput, planUndo, planUpdate, takesUpdates } from "./update-plans.ts";

/** Names the form that is open. A form closes when it is sent or cancelled, because that clears the draft. */
export type OpenForm = Draft<{ readonly open: string }>;

export function useOpenForm({ key }: WorkloadState): OpenForm {
  return useDraft(`updates ${key}`, { open: "" });
}

interface FormButtonProps {
  readonly draft: OpenForm;
  readonly form: string;
  readonly needs: Action;
  readonly children: string;
}

/** Opens and closes a form. Users without the right get no button. */
export function FormButton({ draft, form, needs, children }: FormButtonProps) {
  const isOpen = draft.value.open === form;
  if (!useIsAllowed(needs)) return null;
  return (
    <button
      type="button"
      class="button"
      aria-expanded={isOpen}
      onClick={() => (isOpen ? draft.clear() : draft.set({ open: form }))}
    >
      {children}
    </button>
  );
}

interface ContainerFormProps {
  readonly workload: WorkloadState;
  readonly container: string;
  readonly draft: OpenForm;
}

interface TakeFormProps extends ContainerFormProps {
  readonly offer: Pick<NewerImage, "tag" | "level" | "digest">;
  readonly withoutData: boolean;
}

export function TakeForm({ workload, container, draft, offer, withoutData }: TakeFormProps) {
  return (
    <OpenedForm title={`Update ${container} to ${describeNewerImage(offer)}`}>
      <ChangeForm
        verb="Update"
        needs={[buildPatchAction(workload)]}
        draft={draft}
        plan={(api) => planUpdate(api, workload, container, offer.tag, withoutData)}
        planKey={`${offer.digest} ${workload.images} ${withoutData}`}
        done={`${workload.name} gets ${describeNewerImage(offer)}.`}
        onCancel={draft.clear}
      >
        <p>You can undo the update on the application's page.</p>
        {withoutData ? (
          <p class="notice tone-warning">The data cannot be kept first, so an undo cannot return to it.</p>
        ) : (
          <p>
            An application with data stops for a moment. The trash keeps its claims' data, but not host paths or NFS.
          </p>
        )}
        {offer.level === "major" && (
          <p class="notice tone-warning">This is a major version, which may migrate its data for good.</p>
        )}
      </ChangeForm>
    </OpenedForm>
  );
}

export function UndoForm({ workload, container, draft }: ContainerFormProps) {
  return (
    <OpenedForm title={`Undo the update of ${container}`}>
      <ChangeForm
        verb="Undo"
        needs={[buildPatchAction(workload)]}
        draft={draft}
        plan={(api) => planUndo(api, workload, container)}
        planKey={`${workload.images}`}
        done={`${workload.name} returns to its earlier image.`}
        onCancel={draft.clear}
      >
        <p>
          The image goes back, and all other settings stay. The claims' data goes back only if the update has never been
          Ready. The fleet will not offer this update again.
        </p>
      </ChangeForm>
    </OpenedForm>
  );
}

const modes = [
  { value: "off", words: "Do not look for newer images" },
  { value: "notify", words: "Look daily, and only tell me" },
  { value: "digest", words: "Take new builds of the same tag" },
  { value: "patch", words: "Take patch versions too (1.2.3 → 1.2.4)" },
  { value: "minor", words: "Take minor versions too (1.2.3 → 1.3.0)" },
];

export function ModeFields({ draft }: { readonly draft: Draft<ModeInput> }) {
  const { mode, age } = draft.value;
  const hint =
    "A major version is never taken automatically. An update that fails is undone, unless a rollout policy or annotation forbids that.";
  return (
    <>
      <SelectField
        label="Updates"
        options={modes}
        hint={takesUpdates(mode) ? hint : undefined}
        value={mode}
        onChange={(mode) => draft.set({ mode })}
      />
      {takesUpdates(mode) && (
        <TextField
          label="Minimum age"
          hint="Wait this long, such as 3d, so that others find a release's faults first."
          value={age}
          onChange={(age) => draft.set({ age })}
        />
      )}
    </>
  );
}
