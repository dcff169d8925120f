/** The form that creates and edits a BoardSettings. */
import { useMemo } from "preact/hooks";
import { listObjects } from "#api/requests/plain-objects.ts";
import { gradualPolicyName } from "#capabilities/rollouts/contract/gradual-policy.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ChangeSender } from "#dashboard/link/planned-change.ts";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { SelectorField } from "#dashboard/parts/form/selector-field.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import type { PreparedChanges } from "#dashboard/parts/form/use-preview.ts";
import { Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { session } from "#dashboard/store.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import { fillForm, type SettingsForm } from "./form-values.ts";
import { forgetUnusedPasswords } from "./password-secrets.ts";
import { planSettings } from "./plan-settings.ts";
import { ConfigFields, InterfaceFields, KeyFields, NetworkFields, TimeFields } from "./settings-fields.tsx";
import { fetchSettings, listRoute, settingsAction, settingsRoute } from "./settings-requests.ts";

/** The networks have passwords, and somebody may paste a private key. */
const storedFields = [
  "name",
  "selector",
  "policy",
  "timeZone",
  "timeServers",
  "i2c",
  "spi",
  "serial",
  "oneWire",
  "metered",
  "config",
] as const;

export function NewPage() {
  return (
    <Page title="New board settings" back={{ to: listRoute, label: "Board settings" }}>
      <Form />
    </Page>
  );
}

export function EditPage({ name }: { readonly name: string }) {
  const answer = useAnswer((api) => fetchSettings(api, name), "");
  return (
    <Page title={`Edit ${name}`} back={{ to: settingsRoute(name), label: name }}>
      <Answered answer={answer}>{(stored) => <Form stored={stored} />}</Answered>
    </Page>
  );
}

function Form({ stored }: { readonly stored?: BoardSettings }) {
  const opened = fillForm(stored);
  const draft = useDraft(`board-settings ${stored?.metadata.uid ?? "new"}`, opened, storedFields);
  const { value, set } = draft;
  const name = value.name.trim();
  const signedIn = session.value?.api;
  const kept = useMemo(() => signedIn && new ChangeSender(signedIn), [signedIn]);
  const prepare = async (api: KubeApi): Promise<PreparedChanges> => {
    const sender = kept ?? new ChangeSender(api);
    const changes = await sender.preview(planSettings(value, opened));
    return {
      changes,
      // The reply to the last change may have been lost.
      isUnfinished: changes.length > 1,
      async send(onMade) {
        const outcome = await sender.send(changes, false, onMade);
        if (outcome === "sent" && value.wifi !== opened.wifi) await forgetUnusedPasswords(api, name);
        return outcome;
      },
    };
  };
  return (
    <section class="card">
      <ChangeForm
        verb={stored === undefined ? "Create settings" : "Save"}
        needs={[settingsAction(stored === undefined ? "create" : "patch")]}
        draft={draft}
        plan={prepare}
        done="The settings are saved. The boards take them in stages."
        then={settingsRoute(name)}
      >
        <p class="quiet">
          What you leave empty stays on the boards as it is. A board that loses the fleet through a change goes back by
          itself.
        </p>
        {stored === undefined && (
          <TextField
            name="name"
            label="Name"
            placeholder="shops"
            value={value.name}
            onChange={(text) => set({ name: text })}
          />
        )}
        <div class="form-row">
          <SelectorField
            name="selector"
            label="Boards with these labels"
            placeholder="all boards"
            value={value.selector}
            onChange={(selector) => set({ selector })}
          />
          <PolicyField draft={draft} />
        </div>
        <TimeFields draft={draft} />
        <NetworkFields draft={draft} />
        <KeyFields draft={draft} />
        <InterfaceFields draft={draft} />
        <ConfigFields draft={draft} />
      </ChangeForm>
    </section>
  );
}

function PolicyField({ draft: { value, set } }: { readonly draft: Draft<SettingsForm> }) {
  const policies = useAnswer((api) => listObjects(api.send, { resource: "rolloutpolicies" }), "").value ?? [];
  const stored = policies.map(({ metadata }) => metadata.name ?? "");
  const isBuiltIn = value.policy === gradualPolicyName && !stored.includes(gradualPolicyName);
  return (
    <SelectField
      label="Stages"
      hint={isBuiltIn ? "One board first, then a tenth, then the rest." : "Those of this RolloutPolicy."}
      options={Array.from(new Set([gradualPolicyName, ...stored, value.policy]), (name) => ({
        value: name,
        words: name,
      }))}
      value={value.policy}
      onChange={(policy) => set({ policy })}
    />
  );
}
