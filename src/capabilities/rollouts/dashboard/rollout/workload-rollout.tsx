/** The content of a rollout's card: what it waits for, its buttons, its boards, and its stages. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { apiPath } from "#api/api-path.ts";
import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import { ActionButton } from "#dashboard/parts/actions.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { isRollingOut } from "#dashboard/state/workload-progress.ts";
import { session } from "#dashboard/store.ts";
import { nameImages } from "#protocol/telemetry/describe-versions.ts";
import { valuesDifferAnnotation } from "../../contract/annotations.ts";
import { approvalPatch, pausePatch, seenPatch } from "../../contract/patches.ts";
import { nameSteered } from "../name-steered.ts";
import { BoardTiles } from "./board-tiles.tsx";
import { readStaging } from "./read-staging.ts";
import { StageSettings } from "./stage-settings.tsx";

interface WorkloadRolloutProps {
  readonly workload: WorkloadState;
  readonly buttons: ComponentChildren;
}

export function WorkloadRollout({ workload, buttons }: WorkloadRolloutProps) {
  const { uid, staging, complete } = workload;
  const changes = useSignal(0);
  const key = `${[uid, changes.value, staging?.phase, staging?.stage, complete]}`;
  const answer = useAnswer((api) => readStaging(api, workload), key, 60_000).value;
  // The answer may still belong to the workload that the page showed before.
  const settings = answer?.workload.metadata.uid === uid ? answer : undefined;
  const valuesDiffer = settings?.workload.metadata.annotations?.[valuesDifferAnnotation];
  return (
    <>
      <Message workload={workload} />
      <Revision workload={workload} />
      {valuesDiffer !== undefined && <p class="notice tone-warning">{valuesDiffer}</p>}
      <div class="actions">
        <Steering workload={workload} />
        {buttons}
      </div>
      <BoardTiles workload={workload} stageNames={settings?.stages.map(({ name }) => name) ?? []} />
      {settings !== undefined && (
        <StageSettings workload={workload} settings={settings} onChanged={() => (changes.value += 1)} />
      )}
    </>
  );
}

/** How the last rollout has ended, or else what this one waits for. */
function Message({ workload }: { readonly workload: WorkloadState }) {
  const { outcome, staging, revision, images } = workload;
  const earlier = "An earlier update was undone, and no longer runs. Its failure is under History, in Revisions.";
  if (outcome === undefined || outcome.seen) {
    const text = outcome?.result === "Undone" ? earlier : staging?.message && describeWait(staging.message);
    return text ? (
      <p class="notice tone-quiet" role="status">
        {text}
      </p>
    ) : null;
  }
  const { result, message } = outcome;
  const hasEnded = result === "Succeeded" || result === "Undone";
  return (
    <div class={`notice outcome tone-${result === "Succeeded" ? "good" : "bad"}`}>
      <p role="status">
        {result === "Succeeded"
          ? `The rollout of ${revision?.name ?? nameImages(images)} has succeeded.`
          : `${result === "Undoing" ? "Being undone" : result}: ${message}`}
      </p>
      {hasEnded && (
        <ActionButton
          label="Dismiss"
          action={buildPatchAction(workload)}
          run={async () => session.value?.api.mergePatch(apiPath(workload), seenPatch(outcome))}
          done="The notice is dismissed for all users."
        />
      )}
    </div>
  );
}

function Revision({ workload: { revision, outcome } }: { readonly workload: WorkloadState }) {
  if (revision === undefined) return null;
  const isRestored = outcome?.result === "Undoing" || (outcome?.result === "Undone" && !outcome.seen);
  return (
    <p class="revision">
      <strong>
        {isRestored ? "Back to revision" : "Revision"} {revision.number}
        {revision.description && ":"}
      </strong>{" "}
      {revision.description}{" "}
      {!isRestored && revision.changed.length > 0 && <span class="quiet">changed {revision.changed.join(", ")}</span>}
    </p>
  );
}

function Steering({ workload }: { readonly workload: WorkloadState }) {
  const { resource, staging, suspended } = workload;
  const name = nameSteered(workload);
  const approval = staging?.approval;
  const isPaused = suspended === true || staging?.paused === true;
  const isActive = isRollingOut(workload);
  const action = buildPatchAction(workload);
  const patch = async (body: object) => session.value?.api.mergePatch(apiPath(workload), body);
  // Without a rollout, "Pause" alone would promise what it means in Docker: that the containers are frozen.
  const pauseLabel = `${isPaused ? "Resume" : "Pause"}${isActive ? "" : " rollouts"}`;
  return (
    <>
      {approval !== undefined && (
        <ActionButton
          label="Approve"
          isPrimary
          action={action}
          run={() => patch(approvalPatch(approval))}
          done={`The next stage of ${name} begins.`}
        />
      )}
      {(isActive || isPaused || resource === "deployments") && (
        <ActionButton
          label={pauseLabel}
          action={action}
          changedField={resource === "deployments" ? "spec.paused" : undefined}
          run={() => patch(pausePatch(resource, !isPaused))}
          done={
            isPaused
              ? `${name} gets changes again.`
              : `${name} keeps running, and changes wait until you resume its rollouts.`
          }
        />
      )}
    </>
  );
}

/** Rewords a message for the page, which has buttons for the commands that the message names. */
function describeWait(message: string): string {
  const text = message
    .replace("`bramble rollout approve`", "approval")
    .replace(", until `bramble rollout resume`", "")
    .replaceAll("`", "");
  return `${text.charAt(0).toUpperCase()}${text.slice(1)}`;
}
