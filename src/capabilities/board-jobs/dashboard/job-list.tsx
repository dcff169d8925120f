/** The list of all BoardJobs, and that of one board. */
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import { seenNamespaces } from "#dashboard/store.ts";
import { sortByName } from "#lib/by-name.ts";
import type { BoardJob } from "../contract/board-job.ts";
import { JobCounts, StateBadge } from "./job-badges.tsx";
import { jobsRoute, listJobs } from "./job-requests.ts";

const everyMs = 5_000;

export function JobList() {
  const namespaces = seenNamespaces.value;
  const answer = useAnswer((api) => listJobs(api, namespaces), `${namespaces}`, everyMs);
  return (
    <Answered answer={answer}>
      {(jobs) =>
        jobs.length > 0 ? (
          <JobTable jobs={jobs} />
        ) : (
          <Nothing>
            No board jobs yet. A board job runs on each board, once or on a schedule. The boards start the runs, so it
            also works without a link.
          </Nothing>
        )
      }
    </Answered>
  );
}

export function JobsOfBoard({ node }: { readonly node: string }) {
  const all = useAnswer((api) => listJobs(api, undefined), "", everyMs).value ?? [];
  const jobs = all.filter((job) => findState(job, node) !== undefined);
  if (jobs.length === 0) return null;
  return (
    <section class="card" aria-labelledby="board-jobs">
      <h2 id="board-jobs">Board jobs</h2>
      <JobTable jobs={jobs} node={node} />
    </section>
  );
}

function findState({ status }: BoardJob, node: string) {
  return status.boards?.find(({ names }) => names.includes(node))?.state;
}

/** With `node`, each row shows that board's state, and leads to its runs. */
function JobTable({ jobs, node }: { readonly jobs: readonly BoardJob[]; readonly node?: string }) {
  const lastColumn = node === undefined ? "Boards" : "This board";
  return (
    <table class="rows listed" aria-label="Board jobs">
      <ColumnHeads columns={["Name", "Namespace", "Schedule", "Phase", lastColumn]} />
      <tbody>
        {sortByName(jobs, ({ metadata }) => `${metadata.name} ${metadata.namespace}`).map((job) => {
          const { namespace = "", name, uid } = job.metadata;
          return (
            <tr key={uid}>
              <td class="cell-name">
                <a class="stretched" href={hrefOf(jobsRoute(namespace, name, ...(node === undefined ? [] : [node])))}>
                  {name}
                </a>
              </td>
              <td data-label="Namespace">{namespace}</td>
              <td data-label="Schedule">{job.spec.schedule ?? "once"}</td>
              <td data-label="Phase">
                <StateBadge state={job.status.phase} />
              </td>
              <td class="cell-wide" data-label={lastColumn}>
                {node === undefined ? <JobCounts status={job.status} /> : <StateBadge state={findState(job, node)} />}
              </td>
            </tr>
          );
        })}
      </tbody>
    </table>
  );
}
