/** The form that makes a claim's copy its volume. It first shows which changes are lost. */
import { useSignal } from "@preact/signals";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { read } from "#api/typed-requests.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { openRequestSession } from "#dashboard/link/request-session.ts";
import { errorMessage, showNotice } from "#dashboard/parts/actions.tsx";
import { BoardsAdvice } from "#dashboard/parts/boards-advice.tsx";
import { CheckField, SelectField } from "#dashboard/parts/form/fields.tsx";
import { OpenedForm } from "#dashboard/parts/form/opened-form.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { ClaimState } from "#dashboard/state/fleet-state.ts";
import { connection, session } from "#dashboard/store.ts";
import { UsageError } from "#lib/errors.ts";
import { listCompleteCopies } from "#protocol/telemetry/data-losses.ts";
import type { ClaimName } from "../contract/claim-groups.ts";
import { OptionNeededError } from "../contract/claim-operations.ts";
import { type PreparedPromotion, type PromotionOptions, preparePromotion } from "../contract/prepare-promotion.ts";

interface Preview {
  /** The input that this preview was made for. */
  readonly key: string;
  readonly plan?: PromotionPlan;
  readonly error?: unknown;
}

export function PromotionForm({ claim, onClose }: { readonly claim: ClaimState; readonly onClose: () => void }) {
  const to = useSignal("");
  const force = useSignal(false);
  const attempts = useSignal(0);
  const isRunning = useSignal(false);
  const failure = useSignal<string | undefined>(undefined);
  const options = { force: force.value, ...(to.value !== "" && { to: to.value }) };
  const key = JSON.stringify([options, attempts.value]);
  const readPreview = (api: KubeApi) =>
    planPromotion(api, claim, options).then(
      (plan): Preview => ({ key, plan }),
      (error: unknown): Preview => ({ key, error }),
    );
  // A change of the connection renews the preview, but must not make the form ignore a click.
  const preview = useAnswer(readPreview, `${key} ${connection.value.type === "live"}`).value;
  const shown = preview?.key === key ? preview.plan : undefined;
  const promote = async () => {
    const api = session.value?.api;
    if (api === undefined || shown === undefined || isRunning.value) return;
    isRunning.value = true;
    failure.value = undefined;
    try {
      showNotice("good", await runPromotion(shown, await planPromotion(api, claim, options)));
      onClose();
    } catch (error) {
      failure.value = errorMessage(error);
      // The form is gone if the user has left the page, or the claim already names its new board.
      showNotice("bad", `The promotion of ${claim.name} did not finish. ${failure.value}`);
      attempts.value += 1;
    }
    isRunning.value = false;
  };
  const boards = listCompleteCopies({ copies: claim.copies ?? [] }).map(({ node }) => ({ value: node, words: node }));
  return (
    <OpenedForm title={`Promote a copy of ${claim.name}`}>
      {boards.length > 1 && (
        <SelectField
          label="Copy"
          options={[{ value: "", words: "The best one" }, ...boards]}
          value={to.value}
          onChange={(board) => (to.value = board)}
        />
      )}
      {(preview?.error instanceof OptionNeededError || force.value) && (
        <CheckField label="Promote it anyway" value={force.value} onChange={(isChecked) => (force.value = isChecked)} />
      )}
      <div class="form-preview" aria-live="polite" aria-busy={preview?.key !== key}>
        {preview !== undefined && <Effects preview={preview} onRetry={() => (attempts.value += 1)} />}
        {isRunning.value && <p class="quiet">The copy is being promoted. Keep this tab open.</p>}
      </div>
      {failure.value !== undefined && <p class="notice tone-bad">{failure.value}</p>}
      <div class="actions">
        <button
          type="button"
          class="button danger"
          aria-disabled={shown === undefined || isRunning.value}
          onClick={() => void promote()}
        >
          Promote
        </button>
        <button type="button" class="button" disabled={isRunning.value} onClick={onClose}>
          Cancel
        </button>
      </div>
    </OpenedForm>
  );
}

function Effects({ preview: { plan, error }, onRetry }: { readonly preview: Preview; readonly onRetry: () => void }) {
  if (error instanceof OptionNeededError)
    return <p class="notice tone-warning">The promotion needs your decision above: {error.problem}.</p>;
  if (plan === undefined) {
    return (
      <div class="banner tone-bad">
        <p>The promotion is not possible. {errorMessage(error)}</p>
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
      {plan.stuckPods.map(({ name, hasController, application }) => (
        <p key={name} class="notice tone-warning">
          The pod {name}{" "}
          {hasController ? `may not run on ${plan.to}.` : "belongs to no application, so it does not start again."}{" "}
          {application !== undefined && <BoardsAdvice place={application} />}
        </p>
      ))}
    </>
  );
}

interface PromotionPlan extends PreparedPromotion {
  readonly effects: readonly string[];
  readonly warnings: readonly string[];
}

/** Changes nothing. Throws `UsageError` if the promotion is not possible. */
async function planPromotion(
  api: KubeApi,
  { namespace, name }: ClaimName,
  options: PromotionOptions,
): Promise<PromotionPlan> {
  const effects: string[] = [];
  const warnings: string[] = [];
  const opened = openRequestSession(api, (text) => effects.push(...text.split("\n")));
  const requests = { ...opened, io: { ...opened.io, err: (text: string) => warnings.push(text.trimEnd()) } };
  const claim = await read(requests, persistentVolumeClaimResource, name, namespace);
  const promotion = await preparePromotion(requests, claim, options);
  if (promotion === undefined) throw new UsageError(effects.join(" "));
  // On the page, `force` accepts a damaged copy or an offline standby, but never gives up the data of a working board.
  if (!promotion.isLost) throw new UsageError(`The board of ${name} is online, and has the data.`);
  return { ...promotion, effects, warnings };
}

/** Runs the `current` plan if it matches the one that was `shown`, and returns its result. Throws `UsageError`. */
async function runPromotion(shown: PromotionPlan, current: PromotionPlan): Promise<string> {
  // The effects name the copy's age, which grows, so they are not compared.
  const summarize = ({ to, claims, warnings, stuckPods }: PromotionPlan) =>
    JSON.stringify([to, claims, warnings, stuckPods]);
  if (summarize(current) !== summarize(shown))
    throw new UsageError("Nothing was changed, because the effects would now differ from those that you saw.");
  // A closed tab could not withdraw its request.
  const askBeforeClosing = (event: Event) => event.preventDefault();
  window.addEventListener("beforeunload", askBeforeClosing);
  try {
    return await current.run();
  } finally {
    window.removeEventListener("beforeunload", askBeforeClosing);
  }
}
