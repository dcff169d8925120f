/** The fields of the form that sets one value. */

import { CheckField, SelectField, TextField } from "#dashboard/parts/form/fields.tsx";
import type { Draft } from "#dashboard/parts/form/use-draft.ts";
import { boardsByName } from "#dashboard/store.ts";
import { boardSelector } from "../../contract/values/value-change.ts";
import { hostnameLabel } from "../../contract/values/variant.ts";
import { allBoards } from "../../contract/variables/plan-value.ts";
import type { ValueRow } from "../../contract/variables/value-rows.ts";
import { listBoardNames } from "./board-names.ts";
import { someGroup, type ValueDraft } from "./value-draft.ts";

export interface ValueFieldsProps {
  readonly draft: Draft<ValueDraft>;
  readonly rows: readonly ValueRow[];
  /** The containers that can have a variable. Empty on the page of a ConfigMap or Secret. */
  readonly containers: readonly string[];
  readonly takesVariants: boolean;
}

export function ValueFields({ draft, rows, containers, takesVariants }: ValueFieldsProps) {
  const { mode, container, name, text, hasLines } = draft.value;
  const own = rows.filter((row) => row.container === container);
  const known = own.find((row) => row.name === name.trim());
  const isSecret = known?.isSecret ?? draft.value.isSecret;
  return (
    <>
      <div class="form-row">
        {mode === "add" && containers.length > 1 && (
          <SelectField
            label="Container"
            value={container}
            options={containers.map((value) => ({ value, words: value }))}
            onChange={(value) => draft.set({ container: value })}
          />
        )}
        {mode === "add" && (
          <TextField
            label="Name"
            value={name}
            suggestions={[...new Set(own.map((row) => row.name))]}
            onChange={(value) => draft.set({ name: value })}
          />
        )}
        {takesVariants && <BoardFields draft={draft} />}
      </div>
      <TextField
        label="Value"
        value={text}
        isSecret={isSecret}
        lines={hasLines ? 10 : undefined}
        onChange={(value) => draft.set({ text: value, hasText: true })}
      />
      <div class="form-row">
        <CheckField
          label={isSecret ? "Several lines, visible" : "Several lines"}
          value={hasLines}
          onChange={(value) => draft.set({ hasLines: value })}
        />
        {known === undefined && containers.length > 0 && (
          <CheckField label="Store in a Secret" value={isSecret} onChange={(value) => draft.set({ isSecret: value })} />
        )}
      </div>
    </>
  );
}

function BoardFields({ draft }: Pick<ValueFieldsProps, "draft">) {
  const { reach, group } = draft.value;
  const labels = boardsByName.value
    .flatMap(({ status }) => Object.entries(status?.labels ?? {}))
    .filter(([key]) => key !== hostnameLabel)
    .map((pair) => pair.join("="));
  const options = [
    { value: allBoards, words: "all boards" },
    { value: someGroup, words: "a group of boards" },
    ...listBoardNames().map((node) => ({ value: boardSelector(node), words: node })),
  ];
  return (
    <>
      <SelectField label="For" value={reach} options={options} onChange={(value) => draft.set({ reach: value })} />
      {reach === someGroup && (
        <TextField
          label="Labels of the group"
          value={group}
          placeholder="room=kitchen"
          suggestions={[...new Set(labels)].sort()}
          onChange={(value) => draft.set({ group: value })}
        />
      )}
    </>
  );
}
