/** A few entries on another page, with a link to all of them. */
import { type Answer, Answered } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { HistoryPage } from "../../contract/read-history.ts";
import { listHistoryNotes } from "../../contract/wording.ts";
import { Timeline } from "./timeline.tsx";

export interface TimelineCardProps {
  readonly heading: string;
  readonly answer: Answer<HistoryPage>;
  /** The sentence in place of an empty list. */
  readonly nothing: string;
  /** The segments after `#/history` of the page with all entries. */
  readonly path: readonly string[];
}

export function TimelineCard({ heading, answer, nothing, path }: TimelineCardProps) {
  const { entries = [], omitted = 0 } = answer.value ?? {};
  return (
    <section class="card timeline-card" aria-label={heading}>
      <div class="card-head">
        <h2>{heading}</h2>
        {entries.length > 0 && (
          <a href={hrefOf({ view: "added", name: "history", path })}>{omitted > 0 ? `${omitted} more` : "Earlier"}</a>
        )}
        {answer.value !== undefined && entries.length === 0 && <p class="quiet">{nothing}</p>}
      </div>
      <Answered answer={answer}>
        {(page) => (
          <>
            {entries.length > 0 && <Timeline entries={entries} />}
            <HistoryNotes page={{ ...page, omitted: 0 }} />
          </>
        )}
      </Answered>
    </section>
  );
}

/** Says why the history is incomplete. */
export function HistoryNotes({ page }: { readonly page: HistoryPage }) {
  const notes = listHistoryNotes(page);
  return notes.length === 0 ? null : <p class="hint">{notes.join(" ")}</p>;
}
