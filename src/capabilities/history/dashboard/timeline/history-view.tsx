/** The history of the fleet, of a board (`boards/NAME`), of a site (`sites/NAME`) or of an application (`applications/NAMESPACE/NAME`). */
import { useSignal } from "@preact/signals";
import { Choices, Filter, Nothing, Page } from "#dashboard/parts/page.tsx";
import { Answered } from "#dashboard/parts/use-answer.tsx";
import { hidden } from "#dashboard/store.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import type { HistoryFilter } from "../../contract/read-history.ts";
import { Timeline } from "./timeline.tsx";
import { HistoryNotes } from "./timeline-card.tsx";
import { daySeconds, useHistory } from "./use-history.ts";

const spans = [
  { value: "1", words: "Day" },
  { value: "7", words: "Week" },
  { value: "30", words: "Month" },
  { value: "90", words: "90 days" },
];
const kinds = [
  { value: "all", words: "All" },
  { value: "troubles", words: "Troubles" },
];
const pageSize = 500;

export function HistoryView({ path }: { readonly path: readonly string[] }) {
  const subject = parseSubject(path);
  const name = subject.board ?? subject.site ?? subject.application;
  if (name === undefined)
    return (
      <Page title="History">
        <Entries key="" subject={subject} firstDays="7" />
      </Page>
    );
  return (
    <Page title={`History of ${name}`} back={{ to: { view: "added", name: "history" }, label: "The whole history" }}>
      <Entries subject={subject} firstDays="90" />
    </Page>
  );
}

function Entries({ subject, firstDays }: { readonly subject: HistoryFilter; readonly firstDays: string }) {
  const days = useSignal(firstDays);
  const kind = useSignal("all");
  const text = useSignal("");
  const limit = useSignal(pageSize);
  const filter = { ...subject, since: { seconds: Number(days.value) * daySeconds }, limit: limit.value };
  const answer = useHistory(() => filter, JSON.stringify(filter));
  if (hidden.value.has("history")) return <Nothing>Your roles do not show the history.</Nothing>;
  const isWanted = (entry: HistoryEntry) =>
    (kind.value === "all" || entry.severity !== "info") && matchesText(entry, text.value);
  return (
    <>
      <div class="tools">
        <Filter label="Filter the history" value={text.value} onChange={(value) => (text.value = value)} />
        <Choices label="Time to show" options={spans} value={days.value} onChange={(value) => (days.value = value)} />
        <Choices
          label="Entries to show"
          options={kinds}
          value={kind.value}
          onChange={(value) => (kind.value = value)}
        />
      </div>
      <Answered answer={answer}>
        {(page) => {
          const shown = page.entries.filter(isWanted);
          const nothing = page.entries.length === 0 ? "Nothing has happened in this time." : "No entries match.";
          return (
            <div class="card timeline-card">
              {shown.length === 0 ? <Nothing>{nothing}</Nothing> : <Timeline entries={shown} />}
              <HistoryNotes page={page} />
              {page.omitted > 0 && (
                <button type="button" class="button" onClick={() => (limit.value += pageSize)}>
                  Show older entries
                </button>
              )}
            </div>
          );
        }}
      </Answered>
    </>
  );
}

function parseSubject([type, first, second]: readonly string[]): HistoryFilter {
  if (type === "boards" && first) return { board: first };
  if (type === "sites" && first) return { site: first };
  return type === "applications" && first && second ? { namespace: first, application: second } : {};
}

function matchesText({ title, detail, user, application, boards = [] }: HistoryEntry, text: string): boolean {
  const wanted = text.trim().toLowerCase();
  return [title, detail, user, application, ...boards].some((words) => words?.toLowerCase().includes(wanted));
}
