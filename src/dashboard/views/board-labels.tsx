/** A board's labels. Those that Bramble sets itself are folded away, and cannot be edited. */
import { useSignal } from "@preact/signals";
import { isSystemLabel } from "#api/board-labels.ts";
import type { Labels } from "#api/selectors/label-selector.ts";
import { useIsAllowed } from "../parts/actions.tsx";
import { useDraft } from "../parts/form/use-draft.ts";
import { onDemand } from "../parts/on-demand.tsx";
import { type LabelRow, listLabelRows } from "../state/label-edits.ts";

const LabelForm = onDemand(() => import("./label-form.tsx").then((code) => code.LabelForm));

export function BoardLabels({ node, labels }: { readonly node: string; readonly labels: Labels }) {
  const all = listLabelRows(labels);
  const own = all.filter(({ key }) => !isSystemLabel(key));
  const system = all.filter(({ key }) => isSystemLabel(key));
  const rows = own.length > 0 ? own : [{ key: "", value: "" }];
  const draft = useDraft(`labels/${node}`, { opened: own, rows }, ["opened", "rows"]);
  const isOpen = useSignal(draft.isEdited);
  const action = { verb: "patch", group: "", resource: "nodes", name: node };
  const mayEdit = useIsAllowed(action);
  return (
    <section class="card board-labels" aria-labelledby="board-labels">
      <div class="card-head">
        <h2 id="board-labels">Labels</h2>
        {mayEdit === true && (
          <button type="button" class="button small" aria-expanded={isOpen.value} onClick={() => (isOpen.value = true)}>
            Edit labels
          </button>
        )}
      </div>
      {own.length > 0 ? (
        <LabelList label="Labels" rows={own} />
      ) : (
        <p class="quiet">Labels such as room=shed group boards for applications, values and rollouts.</p>
      )}
      {isOpen.value && (
        <LabelForm node={node} labels={labels} draft={draft} needs={action} onClose={() => (isOpen.value = false)} />
      )}
      {system.length > 0 && (
        <details class="folded">
          <summary>Set by Bramble ({system.length})</summary>
          <LabelList label="Labels set by Bramble" rows={system} />
        </details>
      )}
    </section>
  );
}

function LabelList({ label, rows }: { readonly label: string; readonly rows: readonly LabelRow[] }) {
  return (
    <ul class="labels" aria-label={label}>
      {rows.map(({ key, value }) => (
        <li key={key}>
          <code>{value === "" ? key : `${key}=${value}`}</code>
        </li>
      ))}
    </ul>
  );
}
