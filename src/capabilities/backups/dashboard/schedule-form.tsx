/** The form that sets up a schedule, or changes one. */

import { useEffect } from "preact/hooks";
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { destinationNamespace } from "#capabilities/monitoring/contract/destination-settings.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { CheckField, ListField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { podsByName } from "#dashboard/store.ts";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { administratorRight, backupsHref, backupsPage } from "./backup-links.ts";
import { generatePassword, PasswordStep } from "./password-step.tsx";
import { planScheduleChanges, readScheduleFields, type ScheduleFields, timePresets } from "./schedule-fields.ts";
import { TargetFields } from "./target-fields.tsx";

export interface ScheduleFormProps {
  /** Undefined for a new schedule. */
  readonly schedule: BackupSchedule | undefined;
  readonly isFirst: boolean;
}

type TextKey = {
  [Key in keyof ScheduleFields]: string extends ScheduleFields[Key] ? Key : never;
}[keyof ScheduleFields];

const secretSchema = z.object({ data: z.record(z.string(), z.string()).default({}) });

export function ScheduleForm({ schedule, isFirst }: ScheduleFormProps) {
  const isNew = schedule === undefined;
  const suggested = { name: isFirst ? "nightly" : "", timeZone: Intl.DateTimeFormat().resolvedOptions().timeZone };
  const initial = { ...readScheduleFields(schedule), ...(isNew && suggested), suffix: "" };
  const draft = useDraft(`backup-schedule/${schedule?.metadata.name ?? ""}`, initial);
  const { value, set } = draft;
  // The password goes into the draft at once. A user who leaves the page to store it must find the same one afterwards.
  useEffect(() => {
    if (value.suffix === "") set({ password: generatePassword(), suffix: generatePassword(1) });
  }, []);
  const plan = async (api: KubeApi) => {
    const stored = schedule === undefined ? {} : await readSecretData(api, schedule.spec.secretName);
    return planScheduleChanges(value, { schedule, stored, suffix: value.suffix });
  };
  const isEdited = JSON.stringify({ ...value, password: "", suffix: "" }) !== JSON.stringify(initial);
  const start = value.when === "request" ? "" : " A backup begins now.";
  return (
    <section class="card">
      <ChangeForm
        verb={isNew ? "Set up backups" : "Save"}
        needs={[administratorRight]}
        draft={{ ...draft, isEdited }}
        plan={plan}
        planKey={String(schedule?.metadata.generation)}
        done={`The schedule is saved.${start}`}
        then={backupsPage}
        onCancel={() => (location.hash = backupsHref())}
      >
        {isNew && <TextField label="Name" {...bindText(draft, "name")} />}
        <TargetFields draft={draft} hasSecret={!isNew} />
        <SourceFields draft={draft} />
        <TimeFields draft={draft} />
        <PasswordStep draft={draft} isNew={isNew} />
      </ChangeForm>
    </section>
  );
}

async function readSecretData(api: KubeApi, name: string): Promise<Record<string, string>> {
  try {
    const path = apiPath({ namespace: destinationNamespace, resource: "secrets", name });
    return secretSchema.parse((await api.request({ method: "GET", path })).body).data;
  } catch (error) {
    if (hasStatus(error, httpStatus.notFound)) return {};
    throw error;
  }
}

function bindText({ value, set }: Draft<ScheduleFields>, key: TextKey) {
  return { value: value[key], onChange: (text: string) => set({ [key]: text }) };
}

function SourceFields({ draft }: { readonly draft: Draft<ScheduleFields> }) {
  const written = new Set(podsByName.value.flatMap(({ hostPaths = [] }) => hostPaths.map(({ path }) => path)));
  return (
    <>
      <fieldset class="form-group">
        <legend>What</legend>
        <p class="hint">
          Every backup has the fleet's objects and Secrets, and the claims and folders that applications write to. You
          can limit the data:
        </p>
        <div class="form-row">
          <TextField label="Only these namespaces" placeholder="all" {...bindText(draft, "namespaces")} />
          <TextField label="Only claims with these labels" placeholder="backup=yes" {...bindText(draft, "labels")} />
        </div>
        <CheckField
          label="Also save the own data of metered boards"
          value={draft.value.includeMetered}
          onChange={(includeMetered) => draft.set({ includeMetered })}
        />
      </fieldset>
      <ListField
        label="Leave out"
        hint="A folder such as /srv/media, shed:/srv/media for one board, or a claim as NAMESPACE/NAME."
        noun="exclusion"
        emptyRow={{ path: "" }}
        value={draft.value.exclude}
        onChange={(exclude) => draft.set({ exclude })}
      >
        {(row, set) => (
          <TextField
            label="Folder or claim"
            suggestions={[...written]}
            value={row.path}
            onChange={(path) => set({ path })}
          />
        )}
      </ListField>
    </>
  );
}

const times = [
  ...Array.from(timePresets, ([value, words]) => ({ value, words })),
  { value: "other", words: "At other times" },
  { value: "request", words: "Only on request" },
];

function TimeFields({ draft }: { readonly draft: Draft<ScheduleFields> }) {
  return (
    <fieldset class="form-group">
      <legend>When</legend>
      <div class="form-row">
        <SelectField label="Back up" options={times} {...bindText(draft, "when")} />
        <TextField label="Time zone" placeholder="UTC" {...bindText(draft, "timeZone")} />
      </div>
      {draft.value.when === "other" && (
        <TextField
          label="Times"
          hint="Minute, hour, day, month and weekday, as in cron: 30 2 * * 1-5"
          {...bindText(draft, "cron")}
        />
      )}
      <details class="folded">
        <summary>How many backups are kept, pauses and checks</summary>
        <div class="form-group">
          <p class="hint">A backup stays if any of these four numbers keeps it.</p>
          <div class="form-row">
            <TextField label="Last backups" {...bindText(draft, "last")} />
            <TextField label="Daily" {...bindText(draft, "daily")} />
            <TextField label="Weekly" {...bindText(draft, "weekly")} />
            <TextField label="Monthly" {...bindText(draft, "monthly")} />
          </div>
          <div class="form-row">
            <TextField
              label="Longest pause"
              hint="Seconds for which an application may be paused."
              {...bindText(draft, "maxPauseSeconds")}
            />
            <TextField
              label="Days between checks"
              hint="A check reads a part of the stored data."
              {...bindText(draft, "checkEveryDays")}
            />
          </div>
        </div>
      </details>
    </fieldset>
  );
}
