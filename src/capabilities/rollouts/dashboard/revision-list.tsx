/** The revisions of a workload with their changes and fates, and a button to return to each. */
import { z } from "zod";
import type { Pod } from "../../../api/kinds/pod.ts";
import type { LabelSelector } from "../../../api/meta/label-selector.ts";
import { revisionResource, revisionsOf } from "../../../api/rules/workload-revisions.ts";
import { labelSelectorText } from "../../../api/selectors/label-selector.ts";
import { type KubeApi, objectPath } from "../../../dashboard/link/kube-api.ts";
import { ActionButton } from "../../../dashboard/parts/actions.tsx";
import { Ago, Badge } from "../../../dashboard/parts/figures.tsx";
import { useAnswer } from "../../../dashboard/parts/use-answer.tsx";
import type { WorkloadState } from "../../../dashboard/state/fleet-state.ts";
import type { Tone } from "../../../dashboard/state/tone.ts";
import { session } from "../../../dashboard/store.ts";
import { explainHistory, type Fate, type HistoryEntry } from "../contract/history/revision-history.ts";

const tones: Partial<Record<Fate, Tone>> = { running: "good", waiting: "busy", failed: "bad", abandoned: "warning" };

/** Renders nothing for a kind without revisions, or if the user may not read them. */
export function RevisionList({ workload }: { readonly workload: WorkloadState }) {
  const { name, updated, complete, staging, verdict } = workload;
  // Reloads when a rollout begins, fails or ends.
  const key = JSON.stringify([updated === 0, complete, staging?.phase, verdict.state, workload.images]);
  const { value } = useAnswer((api) => readRevisionsAndPods(api, workload), key, 60_000);
  if (value === undefined || value.revisions.length === 0) return null;
  const { revisions } = value;
  const rows = explainHistory({ ...value, staging }).map((entry, index) => (
    <li key={entry.revision} class="event">
      <Badge tone={entry.failure === undefined ? (tones[entry.fate] ?? "quiet") : "bad"}>
        {`Revision ${entry.revision}: ${entry.fate}`}
      </Badge>
      <RevisionFacts entry={entry} />
      {index === revisions.length - 1 ? (
        <span class="quiet">current</span>
      ) : (
        <RollBack workload={workload} entry={entry} patch={revisions[index]?.data} />
      )}
    </li>
  ));
  return (
    <section class="card" aria-labelledby="history">
      <h2 id="history">History</h2>
      <ul class="events" aria-label={`Revisions of ${name}`}>
        {rows.toReversed()}
      </ul>
    </section>
  );
}

function RevisionFacts({ entry }: { readonly entry: HistoryEntry }) {
  const { time, author, changeCause, changes, builds, failure } = entry;
  // The fleet appends the failure to the change cause when it undoes a revision.
  const cause = changeCause?.replace(/(^|; )undone, because .*/s, "");
  return (
    <div class="event-message">
      {cause && <div>{cause}</div>}
      <div>{changes.join(", ").replaceAll(" -> ", " → ")}</div>
      {failure !== undefined && <pre class="last-lines">{failure}</pre>}
      <div class="quiet">
        {time !== undefined && (
          <time dateTime={time} title={new Date(time).toLocaleString()}>
            <Ago atMs={Date.parse(time)} />
          </time>
        )}
        {author !== undefined && ` by ${author}`}
        {builds.map((build) => `, build ${build.replace(/.*@sha256:/, "").slice(0, 12)}`)}
      </div>
    </div>
  );
}

interface RollBackProps {
  readonly workload: WorkloadState;
  readonly entry: HistoryEntry;
  readonly patch: unknown;
}

/** Sends the same patch as `bramble rollout undo --to-revision`. */
function RollBack({ workload, entry: { revision, failure }, patch }: RollBackProps) {
  const { namespace, resource, name } = workload;
  const contentType = "application/strategic-merge-patch+json";
  const warning = failure === undefined ? "" : `This revision has failed before: ${failure.split("\n", 1)[0]}. `;
  return (
    <ActionButton
      label={failure === undefined ? "Roll back" : "Try again"}
      action={{ verb: "patch", group: "apps", resource, namespace, name }}
      run={async () => {
        await session.value?.api.request({ method: "PATCH", path: objectPath(workload), body: patch, contentType });
      }}
      done={`${name} returns to revision ${revision}.`}
      confirm={{
        title: failure === undefined ? `Roll back ${name} to revision ${revision}?` : `Try revision ${revision} again?`,
        text: `${warning}The pods of ${name} will be replaced, following its update strategy.`,
      }}
    />
  );
}

/** The API server has validated these objects, and their schemas are too large for the page. */
const listSchema = z.object({ items: z.array(z.unknown()) });

async function readRevisionsAndPods(api: KubeApi, workload: WorkloadState) {
  const kept = revisionResource(workload.resource);
  if (kept === undefined) return undefined;
  const namespace = `namespaces/${encodeURIComponent(workload.namespace)}`;
  const read = async (path: string, query: Record<string, string> = {}) =>
    (await api.request({ method: "GET", path, query })).body;
  const readPods = async () => {
    const { spec } = (await read(objectPath(workload))) as { spec: { selector: LabelSelector } };
    const list = await read(`/api/v1/${namespace}/pods`, { labelSelector: labelSelectorText(spec.selector) });
    return listSchema.parse(list).items as Pod[];
  };
  const [list, pods] = await Promise.all([
    read(`/apis/apps/v1/${namespace}/${kept}`),
    readPods().catch(() => undefined),
  ]);
  return { revisions: revisionsOf(kept, listSchema.parse(list).items, workload.uid), pods };
}
