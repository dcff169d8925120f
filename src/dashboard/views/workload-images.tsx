/** The images of a workload's containers, and the form that changes one. */

import { useSignal } from "@preact/signals";
import { planWorkloadChange } from "#api/requests/object-change.ts";
import { isImageName } from "#api/rules/images/image-name.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { listContainers, requireContainer } from "#api/rules/template-containers.ts";
import { UsageError } from "#lib/errors.ts";
import { Sections } from "../extension.tsx";
import { buildPatchAction, describeRollout, isChangeable, readWorkload } from "../link/change-workload.ts";
import { useIsAllowed } from "../parts/actions.tsx";
import { ChangeForm } from "../parts/form/change-form.tsx";
import { TextField } from "../parts/form/fields.tsx";
import { OpenedForm } from "../parts/form/opened-form.tsx";
import { type Draft, useDraft } from "../parts/form/use-draft.ts";
import { RunningVersions } from "../parts/running-versions.tsx";
import { useAnswer } from "../parts/use-answer.tsx";
import type { WorkloadState } from "../state/fleet-state.ts";

interface ImageDraft {
  /** Empty while the form is closed. */
  readonly container: string;
  readonly image: string;
}

export function WorkloadImages({ workload }: { readonly workload: WorkloadState }) {
  const changes = useSignal(0);
  const { value: object } = useAnswer((api) => readWorkload(api, workload), `${changes.value} ${workload.images}`);
  const mayChange = useIsAllowed(buildPatchAction(workload)) === true && isChangeable(workload);
  const draft = useDraft<ImageDraft>(`image ${workload.uid}`, { container: "", image: "" }, ["container", "image"]);
  const earlier = useSignal<ImageDraft | undefined>(undefined);
  const containers = listContainers(object?.["spec"]);
  const { container: edited } = draft.value;
  const finish = () => {
    earlier.value = { container: edited, image: containers.find(({ name }) => name === edited)?.image ?? "" };
    changes.value += 1;
  };
  return (
    <section class="card stack" aria-labelledby="images">
      <h2 id="images">{workload.images.length > 1 ? "Images" : "Image"}</h2>
      {object === undefined && <code class="card-head">{workload.images.join(", ")}</code>}
      {containers.map(({ name, image = "" }) => (
        <div key={name} class="card-head">
          <p>
            <code>{image}</code> {containers.length > 1 && <span class="quiet">in {name}</span>}
          </p>
          <div class="actions">
            {earlier.value?.container === name && earlier.value.image !== image && (
              <button type="button" class="button" onClick={() => draft.set({ ...earlier.value })}>
                Undo the change of the image
              </button>
            )}
            {mayChange && (
              <button
                type="button"
                class="button"
                aria-label={`Change the image of ${name}`}
                onClick={() => draft.set({ container: name, image })}
              >
                Change
              </button>
            )}
          </div>
        </div>
      ))}
      <RunningVersions workloads={[workload]} />
      {object !== undefined && edited !== "" && (
        <ImageForm key={edited} workload={workload} object={object} draft={draft} onChanged={finish} />
      )}
      <Sections at="workloadImage" props={{ workload }} />
    </section>
  );
}

interface ImageFormProps {
  readonly workload: WorkloadState;
  readonly object: PlainObject;
  readonly draft: Draft<ImageDraft>;
  readonly onChanged: () => void;
}

function ImageForm({ workload, object, draft, onChanged }: ImageFormProps) {
  const { container } = draft.value;
  const image = draft.value.image.trim();
  const plan = () => {
    if (!isImageName(image)) throw new UsageError("Type the name of an image, such as nginx:1.27.");
    const change = (current: PlainObject) => {
      requireContainer(current, container).image = image;
      return current;
    };
    return [planWorkloadChange(object, change)];
  };
  return (
    <OpenedForm title={`Change the image of ${container}`}>
      <ChangeForm
        verb="Save"
        needs={[buildPatchAction(workload)]}
        draft={draft}
        plan={plan}
        done={`${workload.name} gets the image ${image}.`}
        then={onChanged}
        onCancel={draft.clear}
      >
        <TextField label="New image" value={draft.value.image} onChange={(value) => draft.set({ image: value })} />
        <p>{describeRollout(object)}</p>
        <Sections at="workloadChange" props={{ workload }} />
      </ChangeForm>
    </OpenedForm>
  );
}
