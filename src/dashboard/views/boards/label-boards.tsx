/** Sets or removes one label on several boards. */
import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "../../link/kube-api.ts";
import { CheckField, TextField } from "../../parts/form/fields.tsx";
import { GroupForm, runOnEach } from "../../parts/form/group-form.tsx";
import { GroupAction, type GroupFormProps } from "../../parts/group-action.tsx";
import { formatCount } from "../../state/format-values.ts";
import { findLabelProblem } from "../../state/label-edits.ts";
import { boards as knownBoards } from "../../store.ts";
import { LabelEffects, listUsedLabels } from "../label-effects.tsx";

export function LabelBoards({ boards }: { readonly boards: readonly string[] }) {
  return (
    <GroupAction label="Label" verb="Label" needs={[{ verb: "patch", group: "", resource: "nodes" }]} boards={boards}>
      {(props) => <Form {...props} />}
    </GroupAction>
  );
}

function Form({ boards, onClose }: GroupFormProps) {
  const name = useSignal("");
  const text = useSignal("");
  const isRemoval = useSignal(false);
  const key = name.value.trim();
  const value = isRemoval.value ? "" : text.value.trim();
  const readLabels = (node: string) => knownBoards.value.get(node)?.status?.labels ?? {};
  const concerned = boards.filter((node) => !isRemoval.value || Object.hasOwn(readLabels(node), key));
  const lack = key !== "" && concerned.length === 0 ? `None of these boards has the label ${key}.` : undefined;
  const problem = findLabelProblem([{ key, value }]) ?? lack;
  const isReady = key !== "" && problem === undefined;
  const changes = (isReady ? boards : []).map((node) => {
    const before = readLabels(node);
    const { [key]: _, ...others } = before;
    return { node, before, after: isRemoval.value ? others : { ...others, [key]: value } };
  });
  const patch = { metadata: { labels: { [key]: isRemoval.value ? null : value } } };
  const run = (api: KubeApi) =>
    runOnEach(boards, (node) => api.mergePatch(apiPath({ resource: "nodes", name: node }), patch));
  const { names, listValues } = listUsedLabels();
  return (
    <GroupForm
      boards={boards}
      onClose={onClose}
      verb={isRemoval.value ? "Remove label" : "Set label"}
      isReady={isReady}
      run={run}
      done={`The label ${key} is ${isRemoval.value ? "removed from" : "set on"} ${formatCount(concerned.length, "board")}.`}
    >
      <div class="form-row">
        <TextField label="Name" value={name.value} suggestions={names} onChange={(typed) => (name.value = typed)} />
        {!isRemoval.value && (
          <TextField
            label="Value"
            value={text.value}
            suggestions={listValues(key)}
            onChange={(typed) => (text.value = typed)}
          />
        )}
      </div>
      <CheckField label="Remove this label" value={isRemoval.value} onChange={(on) => (isRemoval.value = on)} />
      {problem !== undefined && <p class="notice tone-warning">{problem}</p>}
      <LabelEffects changes={changes} />
    </GroupForm>
  );
}
