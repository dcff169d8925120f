/** The newer images of a workload's containers, with a button for each one that can be taken. */
import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import { Badge } from "#dashboard/parts/figures.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import type { ContainerUpdateTelemetry } from "#protocol/telemetry/workload-telemetry.ts";
import { canBeTaken, describeNewerImage } from "../contract/newer-image.ts";
import { FormButton, TakeForm, useOpenForm } from "./update-forms.tsx";

export function NewerImages({ workload }: { readonly workload: WorkloadState }) {
  return (
    <>
      {workload.updates?.map((each) => (
        <ContainerUpdates key={each.container} workload={workload} updates={each} />
      ))}
    </>
  );
}

function ContainerUpdates(props: { readonly workload: WorkloadState; readonly updates: ContainerUpdateTelemetry }) {
  const { workload, updates } = props;
  const { container, installed, newer, note, problem } = updates;
  const draft = useOpenForm(workload);
  const nameForm = (tag: string) => `take ${container} ${tag}`;
  const chosen = newer.find(({ tag }) => nameForm(tag) === draft.value.open);
  const summary = note ?? (newer.length === 0 && problem === undefined ? "no newer image is known" : undefined);
  return (
    <div class="stack">
      <p role="status">{`The container ${container} runs version ${installed}${summary ? `: ${summary.replaceAll("`", "")}` : ""}.`}</p>
      {problem !== undefined && <p class="notice tone-warning verbatim">{problem.replaceAll("`", "")}</p>}
      {newer.length > 0 && (
        <ul class="events" aria-label={`Newer images for ${container}`}>
          {newer.map((offer) => (
            <li key={offer.tag} class="event">
              <Badge tone={canBeTaken(offer) ? "busy" : "quiet"}>
                {offer.level === "digest" ? "new build" : offer.level}
              </Badge>
              <span class="event-message">
                <strong>{describeNewerImage(offer)}</strong>{" "}
                <span class="quiet">{offer.message?.replaceAll("`", "")}</span>
              </span>
              {canBeTaken(offer) && (
                <FormButton draft={draft} form={nameForm(offer.tag)} needs={buildPatchAction(workload)}>
                  {`Update to ${offer.tag}${offer.advisesWithoutData ? " without keeping the data" : ""}`}
                </FormButton>
              )}
            </li>
          ))}
        </ul>
      )}
      {chosen && (
        <TakeForm
          key={chosen.tag}
          workload={workload}
          container={container}
          offer={chosen}
          draft={draft}
          withoutData={chosen.advisesWithoutData === true}
        />
      )}
    </div>
  );
}
