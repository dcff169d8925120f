/** Edits a board's labels, and shows what the change affects. */

import type { Labels } from "#api/selectors/label-selector.ts";
import type { Action } from "../link/kube-api.ts";
import type { PlannedChange } from "../link/planned-change.ts";
import { ChangeForm } from "../parts/form/change-form.tsx";
import { ListField, TextField } from "../parts/form/fields.tsx";
import { OpenedForm } from "../parts/form/opened-form.tsx";
import type { Draft } from "../parts/form/use-draft.ts";
import { applyLabelEdits, findLabelProblem, type LabelRow } from "../state/label-edits.ts";
import { LabelEffects, listUsedLabels } from "./label-effects.tsx";

interface LabelFormProps {
  readonly node: string;
  readonly labels: Labels;
  /** `opened` has the labels as they were when the user began to edit `rows`. */
  readonly draft: Draft<{ opened: readonly LabelRow[]; rows: readonly LabelRow[] }>;
  readonly needs: Action;
  readonly onClose: () => void;
}

export function LabelForm({ node, labels, draft, needs, onClose }: LabelFormProps) {
  const { opened, rows } = draft.value;
  const after = findLabelProblem(rows) === undefined ? applyLabelEdits(labels, opened, rows) : labels;
  const plan = (): PlannedChange[] => [
    {
      type: "update",
      target: { apiVersion: "v1", kind: "Node", name: node },
      change: ({ metadata, ...rest }) => ({
        ...rest,
        metadata: { ...metadata, labels: applyLabelEdits(metadata.labels ?? {}, opened, rows) },
      }),
    },
  ];
  const { names, listValues } = listUsedLabels();
  return (
    <OpenedForm title={`Labels of ${node}`}>
      <ChangeForm
        verb="Save labels"
        needs={[needs]}
        draft={draft}
        plan={plan}
        done={`The labels of ${node} are saved.`}
        then={onClose}
        onCancel={onClose}
      >
        <ListField
          label="Your labels"
          noun="label"
          emptyRow={{ key: "", value: "" }}
          value={rows}
          onChange={(changed) => draft.set({ opened, rows: changed })}
        >
          {({ key, value }, set) => (
            <>
              <TextField label="Name" value={key} suggestions={names} onChange={(text) => set({ key: text })} />
              <TextField
                label="Value"
                value={value}
                suggestions={listValues(key)}
                onChange={(text) => set({ value: text })}
              />
            </>
          )}
        </ListField>
        <LabelEffects changes={[{ node, before: labels, after }]} />
      </ChangeForm>
    </OpenedForm>
  );
}
