/** The revisions of a workload with their changes and fates, and a button to return to each. */

import { apiPath } from "#api/api-path.ts";
import { restoreRevision } from "#api/requests/restore-revision.ts";
import { Sections } from "#dashboard/extension.tsx";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { ActionButton } from "#dashboard/parts/actions.tsx";
import { Ago, Badge } from "#dashboard/parts/figures.tsx";
import { useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "#dashboard/state/fleet-state.ts";
import { session } from "#dashboard/store.ts";
import { type HistoryRow, readHistoryRows } from "./history-rows.ts";
import { nameSteered } from "./name-steered.ts";

export function WorkloadHistory({ workload }: { readonly workload: WorkloadState }) {
  const { uid, revision, updated, complete, staging, verdict, images } = workload;
  const read = async (api: KubeApi) => ({ uid, rows: await readHistoryRows(api, workload) });
  // Reloads when a rollout begins, fails or ends.
  const { value, trouble } = useAnswer(
    read,
    `${[uid, revision?.number, updated === 0, complete, staging?.phase, verdict.state, images]}`,
    60_000,
  );
  // The answer may still belong to a deleted workload of the same name.
  if (value?.uid !== uid) return <p class="quiet">{trouble ?? "Loading…"}</p>;
  if (value.rows.length === 0) return <p class="quiet">No revisions yet.</p>;
  return (
    <ul class="events" aria-label={`Revisions of ${nameSteered(workload)}`}>
      {value.rows.map((row, index) => (
        <li key={row.revision} class="event">
          <Badge tone={row.tone}>{`Revision ${row.revision}: ${row.fate}`}</Badge>
          <div class="event-message">
            {row.lines.map((line) => (
              <div key={line}>{line}</div>
            ))}
            {row.failure !== undefined && <pre class="last-lines">{row.failure}</pre>}
            {row.log !== undefined && <pre class="last-lines">{`Its last log lines:\n${row.log}`}</pre>}
            <div class="quiet" title={row.time}>
              {row.time !== undefined && <Ago atMs={Date.parse(row.time)} />}
              {row.origin}
            </div>
          </div>
          {index === 0 ? <span class="quiet">current</span> : <RollBack workload={workload} row={row} />}
        </li>
      ))}
    </ul>
  );
}

function RollBack({ workload, row }: { readonly workload: WorkloadState; readonly row: HistoryRow }) {
  const { namespace, resource, name } = workload;
  if (resource === "projects") {
    const choice = { project: workload, revision: row.revision, label: row.label, title: row.confirm.title };
    return <Sections at="revisionActions" props={choice} />;
  }
  return (
    <ActionButton
      label={row.label}
      changedField="spec.template"
      action={{ verb: "patch", group: "apps", resource, namespace, name }}
      run={async () => {
        if (session.value !== undefined) await restoreRevision(session.value.api.send, apiPath(workload), row.patch);
      }}
      done={`${name} returns to revision ${row.revision}.`}
      confirm={row.confirm}
    />
  );
}
