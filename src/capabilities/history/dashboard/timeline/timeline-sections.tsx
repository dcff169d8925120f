/** The latest entries on the pages of a board and an application, and under Attention. */
import { Answered } from "#dashboard/parts/use-answer.tsx";
import { hrefOf } from "#dashboard/routes.ts";
import type { ApplicationState } from "#dashboard/state/applications.ts";
import { hidden } from "#dashboard/store.ts";
import { Timeline } from "./timeline.tsx";
import { HistoryNotes, TimelineCard } from "./timeline-card.tsx";
import { daySeconds, useHistory } from "./use-history.ts";

const month = { since: { seconds: 30 * daySeconds }, limit: 5 };
const nothing = "Nothing in the last 30 days.";

export function BoardPast({ node }: { readonly node: string }) {
  const answer = useHistory(() => ({ ...month, board: node }), node);
  return <TimelineCard heading="What happened" answer={answer} nothing={nothing} path={["boards", node]} />;
}

export function ApplicationPast({ application }: { readonly application: ApplicationState }) {
  const { namespace, name } = application;
  const answer = useHistory(() => ({ ...month, namespace, application: name }), `${namespace}/${name}`);
  const all = hrefOf({ view: "added", name: "history", path: ["applications", namespace, name] });
  return (
    <section class="stack" aria-label="What happened">
      <Answered answer={answer}>
        {(page) => (
          <>
            {page.entries.length === 0 ? <p class="quiet">{nothing}</p> : <Timeline entries={page.entries} />}
            <HistoryNotes page={{ ...page, omitted: 0 }} />
            {page.entries.length > 0 && (
              <p>
                <a href={all}>{page.omitted > 0 ? `${page.omitted} more` : "Earlier"}</a>
              </p>
            )}
          </>
        )}
      </Answered>
    </section>
  );
}

export function LastDay() {
  const answer = useHistory(() => ({ limit: 20 }), "");
  if (hidden.value.has("history")) return null;
  return <TimelineCard heading="The last day" answer={answer} nothing="Nothing has happened." path={[]} />;
}
