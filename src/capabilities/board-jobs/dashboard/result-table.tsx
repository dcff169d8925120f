/** The table of a BoardJob's results: each board with its last run. Boards that need a person come first. */
import { useSignal } from "@preact/signals";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Filter, Nothing } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { hrefOf, type ObjectPlace } from "#dashboard/routes.ts";
import type { BoardJob } from "../contract/board-job.ts";
import type { RunRow } from "../contract/run-table.ts";
import {
  formatRunTime,
  isRunUnknown,
  listRowNotes,
  sortRows,
  summarizeRun,
  timeOfRunMs,
} from "../contract/run-words.ts";
import { RunBadge, StateBadge } from "./job-badges.tsx";
import { jobsRoute, readRows } from "./job-requests.ts";

/** The table of more boards is read less often and without logs, and begins with this many rows. */
const fewBoardsMax = 24;
const logLengthMax = 160;

export function ResultTable({ job, place }: { readonly job: BoardJob; readonly place: ObjectPlace }) {
  const filter = useSignal("");
  const showsAll = useSignal(false);
  const isFew = (job.status.boards ?? []).flatMap(({ names }) => names).length <= fewBoardsMax;
  const answer = useAnswer(
    (api) => readRows(api, place, isFew ? { logs: "true" } : {}),
    `${job.metadata.resourceVersion}`,
    isFew ? 3_000 : 15_000,
  );
  const wanted = filter.value.trim().toLowerCase();
  const showRows = (rows: readonly RunRow[]) => {
    const matching = sortRows(rows).filter(({ board, state, isOnline }) =>
      `${board} ${state.toLowerCase()} ${isOnline ? "" : "offline"}`.includes(wanted),
    );
    if (matching.length === 0)
      return <Nothing>{rows.length === 0 ? "No board is selected yet." : "No boards match."}</Nothing>;
    const shown = showsAll.value ? matching : matching.slice(0, fewBoardsMax);
    return (
      <>
        <table class="rows listed job-results" aria-label="Results">
          <ColumnHeads columns={["Board", "State", "Last run", "Result", "Next run", "Notes and end of log"]} />
          <tbody>
            {shown.map((row) => (
              <ResultRow key={row.board} row={row} place={place} />
            ))}
          </tbody>
        </table>
        {shown.length < matching.length && (
          <div class="actions">
            <button type="button" class="button" onClick={() => (showsAll.value = true)}>
              Show all {matching.length} boards
            </button>
          </div>
        )}
      </>
    );
  };
  return (
    <section class="card stack" aria-labelledby="results">
      <div class="card-head">
        <h2 id="results">Results</h2>
        {!isFew && (
          <Filter label="Filter by board or state" value={filter.value} onChange={(text) => (filter.value = text)} />
        )}
      </div>
      <Answered answer={answer}>{showRows}</Answered>
    </section>
  );
}

function ResultRow({ row, place }: { readonly row: RunRow; readonly place: ObjectPlace }) {
  const { board, state, report } = row;
  const run = report?.runs.at(-1);
  const nowMs = Date.now();
  const { failed = 0, missed = 0 } = report?.totals ?? {};
  const notes = [...listRowNotes(row), ...(failed + missed > 0 ? [`so far ${failed} failed, ${missed} missed`] : [])];
  return (
    <tr>
      <td class="cell-name">
        <a class="stretched" href={hrefOf(jobsRoute(place.namespace, place.name, board))}>
          {board}
        </a>
      </td>
      <td class="cell-state">
        <StateBadge state={state} isLastKnown={!row.isOnline} />
      </td>
      <td data-label="Last run">{(run && formatRunTime(timeOfRunMs(run), run.isDateUnsure, nowMs)) || "–"}</td>
      <td data-label="Result">{run ? <RunBadge run={run} /> : isRunUnknown(row) ? "unknown" : "no run"}</td>
      <td data-label="Next run">{formatRunTime(report?.nextMs, report?.isDateUnsure, nowMs) || "–"}</td>
      <td class="cell-wide">
        {run && summarizeRun(run, logLengthMax)}
        {notes.map((note) => (
          <span key={note} class="reason">
            {note}
          </span>
        ))}
      </td>
    </tr>
  );
}
