/** The runs of a BoardJob that one board keeps, with the ends of their logs. */
import { BoardLink } from "#dashboard/parts/board-link.tsx";
import { Facts, Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered, useAnswer } from "#dashboard/parts/use-answer.tsx";
import type { ObjectPlace } from "#dashboard/routes.ts";
import { formatDuration } from "#lib/duration-text.ts";
import type { Run } from "../contract/run.ts";
import type { RunRow } from "../contract/run-table.ts";
import { formatRunTime, isRunUnknown, listLogLines, listRowNotes, timeOfRunMs } from "../contract/run-words.ts";
import { RunBadge, StateBadge } from "./job-badges.tsx";
import { jobsRoute, readRows } from "./job-requests.ts";

const everyMs = 3_000;

export function BoardRunsPage({ place, board }: { readonly place: ObjectPlace; readonly board: string }) {
  const { namespace, name } = place;
  const answer = useAnswer((api) => readRows(api, place, { board, logs: "true" }), "", everyMs);
  return (
    <Page title={`${name} on ${board}`} back={{ to: jobsRoute(namespace, name), label: name }}>
      <Answered answer={answer}>
        {([row]) => (row === undefined ? <Nothing>The job does not select this board.</Nothing> : <Runs row={row} />)}
      </Answered>
    </Page>
  );
}

function Runs({ row }: { readonly row: RunRow }) {
  const { board, state, report } = row;
  const { runs = [], totals, nextMs, isDateUnsure, timeZone } = report ?? {};
  return (
    <>
      <section class="card stack" aria-label="Board">
        <Facts
          facts={[
            ["Board", <BoardLink key="board" node={board} />],
            ["State", <StateBadge key="state" state={state} isLastKnown={!row.isOnline} />],
            ["Next run", formatRunTime(nextMs, isDateUnsure, Date.now()) || undefined],
            ["Time zone of the schedule", timeZone],
            ["All runs", totals && `${totals.succeeded} succeeded, ${totals.failed} failed, ${totals.missed} missed`],
          ]}
        />
        {listRowNotes(row).map((note) => (
          <p key={note} class="notice tone-quiet">
            {board}: {note}
          </p>
        ))}
      </section>
      {runs.length === 0 && !isRunUnknown(row) && <Nothing>No runs yet.</Nothing>}
      {runs.toReversed().map((run) => (
        <RunCard key={run.number} run={run} />
      ))}
    </>
  );
}

function RunCard({ run }: { readonly run: Run }) {
  const { number, outcome, durationMs, message, log } = run;
  const text = listLogLines(run).join("\n");
  const noLog =
    outcome === "Running" ? "The log comes when the run ends." : log === undefined ? "No log is kept." : "No output.";
  return (
    <section class="card stack" aria-label={`Run ${number}`}>
      <div class="card-head">
        <h2>
          {formatRunTime(timeOfRunMs(run), run.isDateUnsure, Date.now())} <RunBadge run={run} />
        </h2>
        {durationMs !== undefined && <span class="quiet">took {formatDuration(durationMs)}</span>}
      </div>
      {message !== undefined && <p>{message}</p>}
      {text !== "" ? <pre class="log run-log">{text}</pre> : outcome !== "Missed" && <p class="quiet">{noLog}</p>}
    </section>
  );
}
