/** A card with a table of values, the form that changes one of them, and a way to undo the last change. */

import { useSignal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import type { Action, KubeApi } from "#dashboard/link/kube-api.ts";
import type { PlannedChange } from "#dashboard/link/planned-change.ts";
import { ChangeForm } from "#dashboard/parts/form/change-form.tsx";
import { OpenedForm } from "#dashboard/parts/form/opened-form.tsx";
import { type Draft, useDraft } from "#dashboard/parts/form/use-draft.ts";
import { Nothing } from "#dashboard/parts/page.tsx";
import { UsageError } from "#lib/errors.ts";
import type { VariableEdit } from "../../contract/variables/plan-variable.ts";
import type { ValueRow } from "../../contract/variables/value-rows.ts";
import { listBoardNames } from "./board-names.ts";
import { buildDraft, buildUndoDraft, closedDraft, readDraft, someGroup, type ValueDraft } from "./value-draft.ts";
import { ValueFields } from "./value-fields.tsx";
import { ValueTable } from "./value-table.tsx";

export interface ValueCardProps {
  /** Names the object, so that its draft belongs to no other. */
  readonly id: string;
  readonly noun: "variable" | "value";
  readonly rows: readonly ValueRow[];
  /** The rows to show, if they are not all. */
  readonly shownRows?: readonly ValueRow[] | undefined;
  readonly containers: readonly string[];
  readonly takesVariants: boolean;
  /** The input with which the form for a new value begins. Undefined if the user may not add one. */
  readonly newValue: Partial<ValueDraft> | undefined;
  readonly mayChange: (row: ValueRow) => boolean;
  /** Returns the rights that a change needs, and its effects. Throws `UsageError`. */
  readonly explain: (edit: VariableEdit) => { readonly needs: readonly Action[]; readonly effects: ComponentChildren };
  readonly plan: (api: KubeApi, edit: VariableEdit) => Promise<readonly PlannedChange[]>;
  readonly onChanged: () => void;
  /** Shown above the table. */
  readonly children?: ComponentChildren;
}

export function ValueCard(props: ValueCardProps) {
  const { id, noun, rows, shownRows = rows, containers, newValue, mayChange, onChanged, children } = props;
  const title = noun === "variable" ? "Variables" : "Values";
  const draft = useDraft(`values ${id}`, closedDraft);
  const undo = useSignal<ValueDraft | undefined>(undefined);
  const input = draft.value;
  const boards = listBoardNames();
  const open = (opened: ValueDraft) => draft.set({ ...opened, openedMs: Date.now() });
  const finish = () => {
    undo.value = buildUndoDraft(input, rows);
    onChanged();
  };
  return (
    <section class="card stack" aria-label={title}>
      <div class="card-head">
        <h2>{title}</h2>
        <div class="actions">
          {undo.value !== undefined && (
            <button type="button" class="button" onClick={() => undo.value && open(undo.value)}>
              Undo the change of {undo.value.name}
            </button>
          )}
          {newValue !== undefined && (
            <button type="button" class="button" onClick={() => open({ ...closedDraft, mode: "add", ...newValue })}>
              Add a {noun}
            </button>
          )}
        </div>
      </div>
      {input.mode !== "closed" && <ValueForm key={input.openedMs} {...props} draft={draft} onChanged={finish} />}
      {children}
      {shownRows.length === 0 ? (
        <Nothing>There are no {noun}s.</Nothing>
      ) : (
        <ValueTable
          label={title}
          rows={shownRows}
          hasContainers={containers.length > 1}
          mayChange={mayChange}
          onOpen={(mode, row) => open(buildDraft(mode, row, boards))}
        />
      )}
    </section>
  );
}

function ValueForm(props: ValueCardProps & { readonly draft: Draft<ValueDraft> }) {
  const { noun, draft, explain, plan, onChanged } = props;
  const { mode, name } = draft.value;
  const isRemoval = mode === "remove";
  const { needs, effects } = explainDraft(draft.value, explain);
  const isEdited = mode === "add" ? name !== "" : draft.value.hasText;
  return (
    <OpenedForm title={mode === "add" ? `Add a ${noun}` : describeDraft(draft.value)}>
      <ChangeForm
        verb={isRemoval ? "Remove" : "Save"}
        isDestructive={isRemoval}
        needs={needs}
        draft={{ ...draft, isEdited }}
        plan={(api) => plan(api, readDraft(draft.value))}
        done={`${name.trim()} is ${isRemoval ? "removed" : "saved"}.`}
        then={onChanged}
        onCancel={draft.clear}
      >
        {!isRemoval && <ValueFields {...props} />}
        {effects}
      </ChangeForm>
    </OpenedForm>
  );
}

function describeDraft({ mode, name, reach, group }: ValueDraft): string {
  if (mode !== "remove") return `Change ${name}`;
  const boards = reach === someGroup ? group : reach.replace(/.*=/, "");
  return `Remove ${name} for ${boards || "all boards"}`;
}

/** Wrong input has no effects. The form's preview shows its message. */
export function explainDraft(
  draft: ValueDraft,
  explain: ValueCardProps["explain"],
): ReturnType<ValueCardProps["explain"]> {
  try {
    return explain(readDraft(draft));
  } catch (error) {
    if (error instanceof UsageError) return { needs: [], effects: undefined };
    throw error;
  }
}
