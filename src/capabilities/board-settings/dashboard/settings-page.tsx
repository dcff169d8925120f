/** One BoardSettings: what it sets, its actions, and its boards by stage and state. */
import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import { labelSelectorText } from "#api/selectors/label-selector.ts";
import { pausedAnnotation, rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import { approvalPatch, pausePatch } from "#capabilities/rollouts/contract/patches.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton, type Task, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { DeleteButton } from "#dashboard/parts/object-actions.tsx";
import { Facts, Nothing, Page } from "#dashboard/parts/page.tsx";
import { TileSections } from "#dashboard/parts/tile-groups.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { startSentence } from "#dashboard/state/format-values.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { anotherTryPatch, listBoardsToRetry } from "../contract/another-try.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import { arrangeStages } from "./arrange-stages.ts";
import { forgetUnusedPasswords } from "./password-secrets.ts";
import { PhaseBadge, SettingsCounts } from "./settings-badges.tsx";
import { listSettingFacts, withoutBackticks } from "./settings-facts.ts";
import { fetchSettings, listRoute, resource, settingsAction, settingsRoute } from "./settings-requests.ts";

const everyMs = 3_000;

export function SettingsPage({ name }: { readonly name: string }) {
  const changes = useSignal(0);
  const answer = useAnswer((api) => fetchSettings(api, name), `${changes.value}`, everyMs);
  return (
    <Page title={name} back={{ to: listRoute, label: "Board settings" }}>
      <Answered answer={answer}>
        {(settings) => (
          <>
            <SettingsCard settings={settings} onChanged={() => (changes.value += 1)} />
            <section class="card stack" aria-labelledby="settings-boards">
              <div class="card-head">
                <h2 id="settings-boards">Boards</h2>
                <SettingsCounts status={settings.status} />
              </div>
              {settings.status.boards?.length === 0 && <Nothing>No board has these labels.</Nothing>}
              <TileSections sections={arrangeStages(settings.status)} link={({ node }) => <BoardLink node={node} />} />
            </section>
          </>
        )}
      </Answered>
    </Page>
  );
}

interface SettingsProps {
  readonly settings: BoardSettings;
  readonly onChanged: () => void;
}

function SettingsCard({ settings, onChanged }: SettingsProps) {
  const { spec, status } = settings;
  const selector = labelSelectorText(spec.nodeSelector);
  return (
    <section class="card stack" aria-labelledby="settings">
      <div class="card-head">
        <h2 id="settings">
          Board settings <PhaseBadge phase={status.phase} />
        </h2>
        <SettingsActions settings={settings} onChanged={onChanged} />
      </div>
      {status.message !== undefined && (
        <p class={status.phase === "Blocked" ? "notice tone-bad" : "notice tone-quiet"} role="status">
          {startSentence(withoutBackticks(status.message))}
        </p>
      )}
      <Facts
        facts={[
          ["For", selector === "<none>" ? "all boards" : selector],
          ["Stages", rolloutPolicyName(settings) ?? gradualPolicyName],
          ...listSettingFacts(spec),
        ]}
      />
    </section>
  );
}

function SettingsActions({ settings, onChanged }: SettingsProps) {
  const { name, annotations } = settings.metadata;
  const { approval, phase } = settings.status;
  const action = { ...settingsAction("patch"), name };
  const mayEdit = useIsAllowed(action);
  const patch = (body: object, task: Omit<Task, "run">) => async (api: KubeApi) => ({
    ...task,
    run: () => api.mergePatch(apiPath({ resource, name }), body).then(onChanged),
  });
  const retried = listBoardsToRetry(settings);
  const confirm = {
    title: `Try ${name} again?`,
    text: `The same settings are tried again on ${formatBoardNames(retried)}.`,
  };
  const isPaused = annotations?.[pausedAnnotation] === "true";
  return (
    <div class="actions">
      {approval !== undefined && (
        <ActionButton
          label="Approve"
          isPrimary
          action={action}
          plan={patch(approvalPatch(approval), { done: "The next stage begins." })}
        />
      )}
      {retried.length > 0 && (
        <ActionButton
          label="Try again"
          action={action}
          plan={patch(anotherTryPatch(settings), { confirm, done: "The boards try again." })}
        />
      )}
      {(isPaused || phase === "Running") && (
        <ActionButton
          label={isPaused ? "Resume" : "Pause"}
          action={action}
          plan={patch(pausePatch(resource, !isPaused), { done: `${name} is ${isPaused ? "resumed" : "paused"}.` })}
        />
      )}
      {mayEdit && (
        <a class="button" href={hrefOf(settingsRoute(name, "edit"))}>
          Edit
        </a>
      )}
      <DeleteButton
        place={{ resource, name }}
        isFinal
        consequence="The boards keep these settings, but further boards do not get them. The fleet forgets the Wi-Fi passwords that were entered in the form."
        onDeleted={(api) => {
          location.hash = hrefOf(listRoute);
          void forgetUnusedPasswords(api, name);
        }}
      />
    </div>
  );
}
