/** The revisions of a workload, from the API, with a button to return to each. */
import { useEffect, useState } from "preact/hooks";
import type { WorkloadRevision } from "../../api/rules/workload-revisions.ts";
import { ActionButton } from "../parts/actions.tsx";
import { Badge } from "../parts/figures.tsx";
import type { WorkloadState } from "../state/fleet-state.ts";
import { session } from "../store.ts";

/** Lists a workload's revisions. Renders nothing if there is only one, or if the user may not read them. */
export function WorkloadHistory({ workload }: { readonly workload: WorkloadState }) {
  const { namespace, resource, name, uid, updated, complete } = workload;
  const [revisions, setRevisions] = useState<readonly WorkloadRevision[]>([]);
  // Reloads when a rollout begins or ends, which may add or remove a revision.
  useEffect(() => {
    let isCurrent = true;
    void session.value?.api.listRevisions({ namespace, resource, name }, uid).then(
      (found) => isCurrent && setRevisions(found),
      () => isCurrent && setRevisions([]),
    );
    return () => {
      isCurrent = false;
    };
  }, [uid, updated, complete, workload.staging?.phase]);

  const current = revisions.at(-1);
  if (current === undefined || revisions.length < 2) return null;
  return (
    <section class="card" aria-labelledby="history">
      <h2 id="history">History</h2>
      <ul class="events" aria-label={`Revisions of ${name}`}>
        {revisions.toReversed().map((each) => (
          <li key={each.revision} class="event">
            <Badge
              tone={each.failure !== undefined ? "bad" : each === current ? "good" : "quiet"}
            >{`Revision ${each.revision}`}</Badge>
            <span class="event-message">
              {each.failure === undefined ? (
                (each.cause ?? each.images.join(", "))
              ) : (
                <pre class="last-lines">{each.failure}</pre>
              )}
            </span>
            {each === current ? <span class="quiet">current</span> : <RollBack workload={workload} revision={each} />}
          </li>
        ))}
      </ul>
    </section>
  );
}

function RollBack({ workload, revision }: { readonly workload: WorkloadState; readonly revision: WorkloadRevision }) {
  const { namespace, resource, name } = workload;
  return (
    <ActionButton
      label="Roll back"
      action={{ verb: "patch", group: "apps", resource, namespace, name }}
      run={async () => session.value?.api.rollBack(workload, revision)}
      done={`${name} returns to revision ${revision.revision}.`}
      confirm={{
        title: `Roll back ${name} to revision ${revision.revision}?`,
        text: "Its pods will be replaced, following its update strategy.",
      }}
    />
  );
}
