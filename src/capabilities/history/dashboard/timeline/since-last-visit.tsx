/** The first page's news: what has happened since this user last had that page open in this browser. */
import { hidden, session } from "#dashboard/store.ts";
import { parseJsonOrUndefined } from "#lib/parse-json.ts";
import type { HistoryFilter } from "../../contract/read-history.ts";
import { noteVisit, pickNews, type Visit } from "./last-visit.ts";
import { TimelineCard } from "./timeline-card.tsx";
import { useHistory } from "./use-history.ts";

const shownMax = 4;

export function SinceLastVisit() {
  const storageKey = `bramble.visit.${session.value?.user}`;
  const readVisit = (): Visit => noteVisit(parseJsonOrUndefined(localStorage.getItem(storageKey) ?? ""), Date.now());
  const makeFilter = (): HistoryFilter => {
    const visit = readVisit();
    // Nobody looks at a tab in the background.
    if (!document.hidden) localStorage.setItem(storageKey, JSON.stringify(visit));
    const { previousMs, seenMs } = visit;
    // An age, unlike a date, is right although the browser's and the voter's clocks differ.
    return previousMs === undefined ? {} : { since: { seconds: Math.ceil((seenMs - previousMs) / 1000) } };
  };
  const answer = useHistory(makeFilter, storageKey);
  if (hidden.value.has("history")) return null;
  const page = answer.value;
  // The verdict above has the open problems.
  const entries = page?.entries.filter(({ isOpen }) => !isOpen || hidden.value.has("attention")) ?? [];
  const { shown, left } = pickNews(entries, shownMax);
  return (
    <TimelineCard
      heading={readVisit().previousMs === undefined ? "The last day" : "Since your last visit"}
      answer={
        page === undefined ? answer : { ...answer, value: { ...page, entries: shown, omitted: page.omitted + left } }
      }
      nothing={page?.entries.length === 0 ? "Nothing has happened." : "Nothing else has happened."}
      path={[]}
    />
  );
}
