/** The form for a new BoardJob. */
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { BoardPicker, CheckField, ListField, NamespaceField, TextField } from "#dashboard/parts/form/fields.tsx";
import { SelectorField } from "#dashboard/parts/form/selector-field.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Choices } from "#dashboard/parts/page.tsx";
import { hidden, seenNamespaces } from "#dashboard/store.ts";
import { jobsRoute, resource } from "./job-requests.ts";
import { type JobForm, planJob } from "./plan-job.ts";

const emptyForm: JobForm = {
  name: "",
  namespace: "default",
  image: "",
  command: "",
  env: [],
  volumes: [],
  when: "once",
  time: "06:00",
  cron: "",
  timeZone: "",
  isGradual: false,
  where: "all",
  boards: [],
  selector: "",
};

/** The command and the variables may hold secrets. */
const storedFields = [
  "name",
  "namespace",
  "image",
  "volumes",
  "when",
  "time",
  "cron",
  "timeZone",
  "isGradual",
  "where",
  "boards",
  "selector",
] as const;

export function NewJobForm() {
  const draft = useDraft(
    "new-board-job",
    { ...emptyForm, namespace: seenNamespaces.value?.[0] ?? "default" },
    storedFields,
  );
  const { value, set } = draft;
  const namespace = value.namespace.trim();
  return (
    <ChangeForm
      verb="Create job"
      needs={[{ verb: "create", group: "bramble.io", resource, namespace }]}
      draft={draft}
      plan={() => [{ type: "create", object: planJob(value) }]}
      done="The job is created."
      then={jobsRoute(namespace, value.name.trim())}
    >
      <p class="quiet">A board job runs on each board, once or on a schedule, also while the board has no link.</p>
      <div class="form-row">
        <TextField name="name" label="Name" placeholder="water" value={value.name} onChange={(name) => set({ name })} />
        <NamespaceField value={value.namespace} onChange={(text) => set({ namespace: text })} />
      </div>
      <TextField
        name="image"
        label="Image"
        placeholder="farm/valve:1"
        value={value.image}
        onChange={(image) => set({ image })}
      />
      <TextField
        name="command"
        label="Command"
        hint="Leave it empty for the image's own. A run is stopped after an hour."
        value={value.command}
        onChange={(command) => set({ command })}
      />
      <ListField
        label="Variables"
        noun="variable"
        emptyRow={{ name: "", value: "" }}
        value={value.env}
        onChange={(env) => set({ env })}
      >
        {(row, setRow) => (
          <>
            <TextField label="Variable" value={row.name} onChange={(name) => setRow({ name })} />
            <TextField label="Value" value={row.value} onChange={(text) => setRow({ value: text })} />
          </>
        )}
      </ListField>
      <ListField
        label="Volumes"
        noun="volume"
        emptyRow={{ text: "" }}
        value={value.volumes}
        onChange={(volumes) => set({ volumes })}
      >
        {(row, setRow, index) => (
          <TextField
            name={`volume-${index}`}
            label="Volume and path"
            placeholder="data:/data"
            value={row.text}
            onChange={(text) => setRow({ text })}
          />
        )}
      </ListField>
      <TimeFields draft={draft} />
      <BoardFields draft={draft} />
    </ChangeForm>
  );
}

const times = [
  { value: "once", words: "Once" },
  { value: "daily", words: "Daily" },
  { value: "hourly", words: "Hourly" },
  { value: "cron", words: "Other" },
] as const;

function TimeFields({ draft: { value, set } }: { readonly draft: Draft<JobForm> }) {
  return (
    <fieldset class="form-group">
      <legend>Schedule</legend>
      <div>
        <Choices<JobForm["when"]>
          label="When it runs"
          options={times}
          value={value.when}
          onChange={(when) => set({ when })}
        />
      </div>
      {value.when === "once" ? (
        <CheckField
          label="Start gradually"
          hint="One board first, then a tenth, then the rest. A failure stops the job."
          value={value.isGradual}
          onChange={(isGradual) => set({ isGradual })}
        />
      ) : (
        <div class="form-row">
          {value.when === "daily" && (
            <TextField name="time" label="Time of day" value={value.time} onChange={(time) => set({ time })} />
          )}
          {value.when === "cron" && (
            <TextField
              name="cron"
              label="Cron schedule"
              placeholder="0 6 * * 1-5"
              value={value.cron}
              onChange={(cron) => set({ cron })}
            />
          )}
          <TextField
            name="timeZone"
            label="Time zone"
            placeholder="the board's"
            suggestions={Intl.supportedValuesOf("timeZone")}
            value={value.timeZone}
            onChange={(timeZone) => set({ timeZone })}
          />
        </div>
      )}
    </fieldset>
  );
}

const places = [
  { value: "all", words: "All" },
  { value: "chosen", words: "Chosen" },
  { value: "label", words: "By label" },
] as const;

function BoardFields({ draft: { value, set } }: { readonly draft: Draft<JobForm> }) {
  const chosen = { name: "boards", label: "Chosen boards" };
  return (
    <fieldset class="form-group">
      <legend>Boards</legend>
      <div>
        <Choices<JobForm["where"]>
          label="Where it runs"
          options={places}
          value={value.where}
          onChange={(where) => set({ where })}
        />
      </div>
      <p class="hint">A board that is offline now gets the job when it returns.</p>
      {value.where === "chosen" &&
        (hidden.value.has("nodes") ? (
          <TextField
            {...chosen}
            hint="Your roles do not let you list the boards. Enter their names, separated by commas."
            value={value.boards.join(",")}
            onChange={(text) => set({ boards: text.split(",") })}
          />
        ) : (
          <BoardPicker {...chosen} value={value.boards} onChange={(boards) => set({ boards })} />
        ))}
      {value.where === "label" && (
        <SelectorField
          name="selector"
          label="Label"
          placeholder="role=pump"
          value={value.selector}
          onChange={(selector) => set({ selector })}
        />
      )}
    </fieldset>
  );
}
