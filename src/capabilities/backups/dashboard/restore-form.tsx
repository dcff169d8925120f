/** The choices of a restore, with its effects and the button that starts it. */

import { useSignal } from "@preact/signals";
import type { RequestSession } from "#api/typed-requests.ts";
import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import { OptionNeededError, PinnedPodError } from "#capabilities/volumes/contract/claim-operations.ts";
import { restoredAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { errorMessage } from "#dashboard/parts/actions.tsx";
import { BoardsAdvice } from "#dashboard/parts/boards-advice.tsx";
import { CheckField, SelectField } from "#dashboard/parts/form/fields.tsx";
import { useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Choices } from "#dashboard/parts/page.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import { formatLocalTime } from "#dashboard/state/browser-times.ts";
import { awayBoards, boardsByName, connection } from "#dashboard/store.ts";
import { findSavedClaim } from "../contract/backup-catalogue.ts";
import type { ScheduleBackups } from "../contract/restore/choose-restore.ts";
import { findUnfinishedRestore } from "../contract/restoring.ts";
import { planRestore, type RestorePlan, type RestoreWanted } from "./plan-restore.ts";
import { findRestoreRun } from "./restore-runs.ts";
import { startRestore } from "./start-restore.ts";
import { RestoreNotice, useAnnotatedClaim } from "./unfinished-restores.tsx";

export interface RestoreFormProps {
  readonly source: ScheduleBackups;
  readonly claim: ClaimName;
  readonly givenBackup: string | undefined;
}

interface Preview {
  /** The input that this preview was made for. */
  readonly key: string;
  readonly plan?: RestorePlan;
  readonly error?: unknown;
}

const places = [
  { value: "replace", words: "In place of the present data" },
  { value: "beside", words: "Beside it" },
] as const;

export function RestoreForm({ source, claim, givenBackup = "" }: RestoreFormProps) {
  const key = `${claim.namespace}/${claim.name}`;
  const annotated = useAnnotatedClaim(claim);
  const unfinished = annotated && findUnfinishedRestore(annotated);
  // If the leader has this claim's request, continuing must not restore further claims that the user may have left out.
  const initial = {
    backup: givenBackup,
    isBeside: false,
    only: unfinished?.isPreparing === false,
    to: "",
    force: false,
  };
  const draft = useDraft(`restore/${source.schedule.metadata.name}/${key}/${givenBackup}`, initial);
  const { value, set } = draft;
  const wanted: RestoreWanted = { ...value, claim, backup: value.backup || undefined, to: value.to || undefined };
  const attempts = useSignal(0);
  const previewKey = JSON.stringify([wanted, unfinished, source.backups[0]?.id, attempts.value]);
  const plan = (requests: RequestSession) => planRestore(requests, source, wanted);
  const readPreview = (api: KubeApi) =>
    plan(openRequestSession(api)).then(
      (made): Preview => ({ key: previewKey, plan: made }),
      (error: unknown): Preview => ({ key: previewKey, error }),
    );
  // A change of the connection renews the preview, but must not make the form ignore a click.
  const preview = useAnswer(readPreview, `${previewKey} ${connection.value.type === "live"}`).value;
  const shown = preview?.key === previewKey ? preview.plan : undefined;
  const needed = preview?.error instanceof OptionNeededError ? preview.error.option : undefined;
  const start = async () => {
    if (shown === undefined) return;
    await startRestore(key, shown, plan);
    if (findRestoreRun(key)?.state === "done") draft.clear();
  };
  const lastResult = annotated?.metadata.annotations?.[restoredAnnotation];
  return (
    <>
      {annotated !== undefined && <RestoreNotice claim={annotated} isInForm />}
      {lastResult !== undefined && (
        <p class="notice tone-good">The last restore of this claim has succeeded: {lastResult}.</p>
      )}
      <SelectField
        label="Backup"
        options={listBackupOptions(source, key, value.backup)}
        value={value.backup}
        onChange={(backup) => set({ backup })}
      />
      <div>
        <Choices
          label="Where the data goes"
          options={places}
          value={value.isBeside ? "beside" : "replace"}
          onChange={(place) => set({ isBeside: place === "beside" })}
        />
      </div>
      {preview?.plan?.hasGroup === true && (
        <CheckField label="Restore only this claim" value={value.only} onChange={(only) => set({ only })} />
      )}
      {(needed === "to" || value.to !== "") && <BoardField value={value.to} onChange={(to) => set({ to })} />}
      {(needed === "force" || value.force) && (
        <CheckField
          label="Stop such pods anyway"
          hint="A pod without an application does not start again. Choose this for a board only if it will not come back."
          value={value.force}
          onChange={(force) => set({ force })}
        />
      )}
      <div class="form-preview" aria-live="polite" aria-busy={preview?.key !== previewKey}>
        {preview !== undefined && <Effects preview={preview} onRetry={() => (attempts.value += 1)} />}
      </div>
      <div class="actions">
        <button type="button" class="button primary" aria-disabled={shown === undefined} onClick={() => void start()}>
          {chooseVerb(value.isBeside, unfinished !== undefined)}
        </button>
      </div>
    </>
  );
}

function chooseVerb(isBeside: boolean, isUnfinished: boolean): string {
  if (isBeside) return "Restore into a new claim";
  return isUnfinished ? "Continue the restore" : "Stop and restore";
}

/** A chosen backup that lacks the claim stays in the list, so that the field shows what was chosen. */
function listBackupOptions({ backups, authority }: ScheduleBackups, key: string, chosen: string) {
  const options = backups
    .filter((backup) => backup.id === chosen || findSavedClaim(backup, key) !== undefined)
    .map((backup) => ({
      value: backup.id,
      words: `${formatLocalTime(backup.timeMs)} (${backup.id}${backup.authority === authority ? "" : ", of another fleet"})`,
    }));
  const isGone = chosen !== "" && !options.some(({ value }) => value === chosen);
  return [
    { value: "", words: "The newest" },
    ...options,
    ...(isGone ? [{ value: chosen, words: `${chosen} (removed)` }] : []),
  ];
}

function BoardField(props: { readonly value: string; readonly onChange: (board: string) => void }) {
  const names = boardsByName.value
    .map(({ node }) => node)
    .filter((node) => node === props.value || !awayBoards.value.has(node));
  const options = [{ value: "", words: "Choose a board" }, ...names.map((name) => ({ value: name, words: name }))];
  return <SelectField label="Board that gets the data" options={options} {...props} />;
}

function Effects({ preview: { plan, error }, onRetry }: { readonly preview: Preview; readonly onRetry: () => void }) {
  if (error instanceof OptionNeededError)
    return <p class="notice tone-warning">The restore needs your decision above: {error.problem}.</p>;
  if (plan === undefined) {
    return (
      <div class="banner tone-bad">
        <p>
          The restore is not possible. <Refusal error={error} />
        </p>
        <button type="button" class="button" onClick={onRetry}>
          Check again
        </button>
      </div>
    );
  }
  return (
    <>
      <ul class="form-effects" aria-label="What will happen">
        {plan.effects.map((effect) => (
          <li key={effect}>{effect}</li>
        ))}
      </ul>
      {plan.warnings.map((warning) => (
        <p key={warning} class="notice tone-warning verbatim">
          {warning}
        </p>
      ))}
    </>
  );
}

function Refusal({ error }: { readonly error: unknown }) {
  if (!(error instanceof PinnedPodError) || error.application === undefined) return <>{errorMessage(error)}</>;
  return (
    <>
      The application may run only on {error.board}. <BoardsAdvice place={error.application} />
    </>
  );
}
