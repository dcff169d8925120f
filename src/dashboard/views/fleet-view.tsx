/** The first page: whether all is well, the boards, the applications, and what has happened. */
import { boardMarks } from "#protocol/telemetry/board-list.ts";
import { Sections } from "../extension.tsx";
import { DeployButton } from "../parts/deploy-button.tsx";
import { Nothing, Page } from "../parts/page.tsx";
import { hrefOf } from "../routes.ts";
import { sortWorstFirst } from "../state/applications.ts";
import { countMarked, markWords } from "../state/board-rows.ts";
import { applications, boards } from "../store.ts";
import { ApplicationTable } from "./application-table.tsx";
import { NoApplications } from "./applications-view.tsx";
import { AddBoardButton } from "./boards/board-cells.tsx";
import { listedBoards } from "./boards/listed-boards.ts";
import { LoadTable } from "./boards/load-table.tsx";
import { FirstSteps } from "./first-steps.tsx";
import { FleetVerdict } from "./fleet-verdict.tsx";

/** A larger fleet shows only counts, so that the applications stay in sight. The verdict names its troubles. */
const boardsShown = 8;
const applicationsShown = 12;

export function FleetView() {
  return (
    <Page
      title="Fleet"
      aside={
        <div class="actions">
          <Sections at="fleetActions" props={{}} />
          <AddBoardButton />
          <DeployButton />
        </div>
      }
    >
      <FleetVerdict />
      <FirstSteps />
      <Boards />
      <Applications />
      <Sections at="news" props={{}} />
    </Page>
  );
}

function Boards() {
  const rows = listedBoards.value;
  const isSmall = rows.length <= boardsShown;
  const counts = boardMarks.map((mark) => ({ mark, count: countMarked(rows, mark) }));
  return (
    <section class="fleet-boards" aria-labelledby="boards">
      <div class="card-head">
        <h2 id="boards">Boards</h2>
        <div class={isSmall ? "chips" : "chips counts"}>
          {!isSmall && (
            <a class="chip" href={hrefOf({ view: "boards" })}>
              All <b>{rows.length}</b>
            </a>
          )}
          {counts.map(
            ({ mark, count }) =>
              (!isSmall || (count > 0 && mark !== "troubled")) && (
                <a key={mark} class="chip" href={hrefOf({ view: "boards", marks: [mark] })}>
                  {markWords[mark]} <b>{count}</b>
                </a>
              ),
          )}
        </div>
      </div>
      {rows.length === 0 ? <Nothing>Loading…</Nothing> : isSmall && <LoadTable rows={rows} />}
    </section>
  );
}

function Applications() {
  if (boards.value.size === 0) return null;
  const all = sortWorstFirst(applications.value.values());
  return (
    <section aria-labelledby="applications">
      <h2 id="applications" class="section-head">
        Applications
      </h2>
      {all.length === 0 ? <NoApplications /> : <ApplicationTable applications={all.slice(0, applicationsShown)} />}
      {all.length > applicationsShown && (
        <p class="more">
          <a href={hrefOf({ view: "workloads" })}>{all.length - applicationsShown} more</a>
        </p>
      )}
    </section>
  );
}
