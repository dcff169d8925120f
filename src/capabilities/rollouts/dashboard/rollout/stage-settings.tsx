/** Says in which stages a workload gets new versions, and has the form that changes them. */

import { planWorkloadChange } from "#api/requests/object-change.ts";
import type { PlainObject } from "#api/rules/manifests/manifest-object.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { Sections } from "#dashboard/extension.tsx";
import { buildPatchAction } from "#dashboard/link/change-workload.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { CheckField, ListField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import { OpenedForm } from "#dashboard/parts/form/opened-form.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { formatCount } from "#dashboard/state/format-values.ts";
import { boardsByName } from "#dashboard/store.ts";
import { FieldError } from "#lib/errors.ts";
import { noPolicyName, policyAnnotation } from "../../contract/annotations.ts";
import { gradualPolicyName, resolvePolicy } from "../../contract/gradual-policy.ts";
import { isProject } from "../../contract/history/read-history.ts";
import { nameSteered } from "../name-steered.ts";
import type { Staging } from "./read-staging.ts";
import { describeStages, emptyStageRow, readSelector, type StageRow, toStage, toStageRow } from "./stage-rows.ts";

/** The choices beside the names of policies, which cannot have a space. */
const noPolicy = "no policy";
const newPolicy = "new policy";

interface StagesDraft {
  /** Empty while the form is closed. */
  readonly choice: string;
  readonly newName: string;
  readonly stages: readonly StageRow[];
}

const suggestedStages: readonly StageRow[] = [
  { ...emptyStageRow, name: "canary", count: "1" },
  { ...emptyStageRow, name: "rest", approval: true },
];
const policyKind = { apiVersion: "bramble.io/v1", kind: "RolloutPolicy" };
const policyRights = ["create", "patch"].map((verb) => ({ verb, group: "bramble.io", resource: "rolloutpolicies" }));

interface StageSettingsProps {
  readonly workload: WorkloadState;
  readonly settings: Staging;
  readonly onChanged: () => void;
}

export function StageSettings(props: StageSettingsProps) {
  const { workload, settings } = props;
  const { policyName, stages } = settings;
  const initial: StagesDraft = { choice: "", newName: nameSteered(workload), stages: [] };
  const draft = useDraft(`stages ${workload.uid}`, initial, ["choice", "newName", "stages"]);
  const mayChange = useIsAllowed(buildPatchAction(workload)) === true;
  const policyWords = stages.length > 0 ? describeStages(stages) : `those of the policy ${policyName}`;
  return (
    <>
      <div class="card-head stage-settings">
        <p>
          <span class="quiet">Stages:</span> {policyName === undefined ? "none" : policyWords}
        </p>
        {mayChange && (
          <button
            type="button"
            class="button small"
            aria-label={`Change the stages of ${nameSteered(workload)}`}
            onClick={() => draft.set(choosePolicy(settings, policyName ?? noPolicy))}
          >
            Change
          </button>
        )}
      </div>
      {draft.value.choice !== "" && <StagesForm {...props} draft={draft} />}
    </>
  );
}

function choosePolicy({ policies }: Staging, choice: string): Partial<StagesDraft> {
  if (choice === newPolicy) return { choice, stages: suggestedStages };
  const stored = policies.find(({ metadata }) => metadata.name === choice);
  return { choice, stages: resolvePolicy(choice, stored)?.spec.stages?.map(toStageRow) ?? [] };
}

function StagesForm({ workload, settings, draft, onChanged }: StageSettingsProps & { draft: Draft<StagesDraft> }) {
  const { choice, newName, stages } = draft.value;
  const mayWritePolicies = useIsAllowed(...policyRights) === true;
  const storedNames = settings.policies.map(({ metadata }) => metadata.name);
  const isEditable = mayWritePolicies && (choice === newPolicy || storedNames.includes(choice));
  const names = new Set([gradualPolicyName, ...storedNames, settings.policyName ?? gradualPolicyName]);
  const options = [
    { value: noPolicy, words: "No stages" },
    ...Array.from(names, (value) => ({
      value,
      words: value === gradualPolicyName && isProject(settings.workload) ? `${value} (the default)` : value,
    })),
    ...(mayWritePolicies ? [{ value: newPolicy, words: "New stages…" }] : []),
  ];
  return (
    <OpenedForm title={`Change the stages of ${nameSteered(workload)}`}>
      <ChangeForm
        verb="Save"
        needs={[buildPatchAction(workload)]}
        draft={draft}
        plan={() => planStages(settings.workload, draft.value, isEditable)}
        planKey={String(isEditable)}
        done={`The stages of ${nameSteered(workload)} are saved.`}
        then={onChanged}
        onCancel={draft.clear}
      >
        <SelectField
          label="Policy"
          hint={choice === noPolicy ? undefined : "With a policy, a version that fails is undone."}
          options={options}
          value={choice}
          onChange={(value) => draft.set(choosePolicy(settings, value))}
        />
        {choice === newPolicy && (
          <TextField
            name="newName"
            label="Name of the policy"
            value={newName}
            onChange={(value) => draft.set({ newName: value })}
          />
        )}
        {isEditable ? (
          <StageFields draft={draft} />
        ) : (
          stages.length > 0 && <p>{describeStages(stages.flatMap(({ stored }) => stored ?? []))}</p>
        )}
        <Sections at="workloadChange" props={{ workload }} />
      </ChangeForm>
    </OpenedForm>
  );
}

function StageFields({ draft: { value, set } }: { readonly draft: Draft<StagesDraft> }) {
  const sharing = value.choice === newPolicy ? "" : " A change applies to every application with this policy.";
  return (
    <ListField
      label="Stages"
      hint={`Each stage takes its boards from those that are left, so give the last one no labels and no limit. The next stage begins when the version has worked for the whole wait.${sharing}`}
      noun="stage"
      emptyRow={emptyStageRow}
      value={value.stages}
      onChange={(stages) => set({ stages })}
    >
      {(row, setRow, index) => {
        const bind = (field: "name" | "labels" | "count" | "wait") => ({
          name: `stages.${index}.${field}`,
          value: row[field],
          onChange: (text: string) => setRow({ [field]: text }),
        });
        return (
          <>
            <TextField label="Name" {...bind("name")} />
            <TextField label="Board labels" placeholder="any" hint={countMatches(row)} {...bind("labels")} />
            <TextField label="At most" placeholder="all" {...bind("count")} />
            <TextField label="Wait in seconds" placeholder="60" {...bind("wait")} />
            <CheckField label="Needs approval" value={row.approval} onChange={(approval) => setRow({ approval })} />
          </>
        );
      }}
    </ListField>
  );
}

function countMatches(row: StageRow): string | undefined {
  const selector = readSelector(row);
  if (selector === undefined || selector === "invalid" || boardsByName.value.length === 0) return undefined;
  const { length } = boardsByName.value.filter(({ status }) => matchesLabelSelector(selector, status?.labels));
  return length === 0 ? "No board has these labels." : `On ${formatCount(length, "board")}.`;
}

/** The policy comes first, so that the workload never names a missing one. Throws `FieldError`. */
function planStages(workload: PlainObject, draft: StagesDraft, isEditable: boolean): readonly PlannedChange[] {
  const { choice } = draft;
  const name = choice === newPolicy ? draft.newName.trim() : choice;
  if (name === "") throw new FieldError("newName", "Name the policy, such as careful.");
  if (choice === newPolicy && name === noPolicyName)
    throw new FieldError("newName", "This name stands for no stages. Enter another.");
  if (choice === newPolicy && name === gradualPolicyName)
    throw new FieldError("newName", "This name would replace the built-in policy of all applications. Enter another.");
  const annotation = planWorkloadChange(workload, (current) => {
    const { [policyAnnotation]: _, ...others } = current.metadata.annotations ?? {};
    // Without the annotation, the next apply would give a Project the default again.
    const value = choice !== noPolicy ? name : isProject(workload) ? noPolicyName : undefined;
    const annotations = value === undefined ? others : { ...others, [policyAnnotation]: value };
    return { ...current, metadata: { ...current.metadata, annotations } };
  });
  if (!isEditable) return [annotation];
  const stages = draft.stages.map(toStage);
  const policy: PlannedChange =
    choice === newPolicy
      ? { type: "create", object: { ...policyKind, metadata: { name }, spec: { stages } } }
      : {
          type: "update",
          target: { ...policyKind, name },
          change: (current) => ({ ...current, spec: Object.assign({}, current["spec"], { stages }) }),
        };
  return [policy, annotation];
}
