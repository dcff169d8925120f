/** All boards, with filters that live in the address, and actions for those that are ticked. */
import { signal } from "@preact/signals";
import { useEffect } from "preact/hooks";
import { type BoardMark, boardMarks } from "#protocol/telemetry/board-list.ts";
import { createBoardSearch } from "#protocol/telemetry/search-boards.ts";
import { Sections } from "../../extension.tsx";
import { Choices, Filter, Nothing, Page } from "../../parts/page.tsx";
import { type BoardsQuery, hrefOf } from "../../routes.ts";
import { type BoardRow, countMarked, markWords } from "../../state/board-rows.ts";
import { hash, hidden } from "../../store.ts";
import { AddBoardButton } from "./board-cells.tsx";
import { lastQuery, listedBoards } from "./listed-boards.ts";
import { LoadTable } from "./load-table.tsx";
import { TickedBar } from "./ticked-bar.tsx";
import { VersionTable } from "./version-table.tsx";

const columnChoices = [
  { value: "versions", words: "Versions" },
  { value: "load", words: "Load" },
] as const;

/** The ticks outlast a visit to one of the boards. */
const ticked = signal<ReadonlySet<string>>(new Set());

export function BoardsView({ query }: { readonly query: BoardsQuery }) {
  const { text = "", showsLoad = false } = query;
  useEffect(() => {
    lastQuery.value = query;
  }, [query]);
  const change = (changed: BoardsQuery) => {
    hash.value = hrefOf({ view: "boards", ...query, ...changed });
    // The browser's Back button leaves the page instead of taking back each letter.
    history.replaceState(null, "", hash.value);
  };
  const all = listedBoards.value;
  const marks = boardMarks.filter((mark) => query.marks?.includes(mark));
  const found = all.filter(createBoardSearch(text));
  const shown = found.filter((row) => marks.every((mark) => row.marks.includes(mark)));
  return (
    <Page title="Boards" aside={<AddBoardButton />}>
      <Sections at="boardsNotices" props={{}} />
      <div class="tools board-tools">
        <Filter label="Filter boards" value={text} onChange={(value) => change({ text: value })} />
        <MarkButtons total={found.length} shown={shown} marks={marks} onChange={(value) => change({ marks: value })} />
        <Choices
          label="Columns"
          options={columnChoices}
          value={showsLoad ? "load" : "versions"}
          onChange={(value) => change({ showsLoad: value === "load" })}
        />
      </div>
      {!showsLoad && all.length > 0 && <TickedBar all={all} shown={shown} ticked={ticked} />}
      {shown.length === 0 && <Nothing>{describeNone(all.length, found.length, text)}</Nothing>}
      {shown.length > 0 && (showsLoad ? <LoadTable rows={shown} /> : <VersionTable rows={shown} ticked={ticked} />)}
    </Page>
  );
}

function describeNone(total: number, found: number, text: string): string {
  if (hidden.value.has("nodes")) return "Your roles do not show boards.";
  if (total === 0) return "Loading…";
  if (found > 0 || !text.includes("=")) return "No board matches.";
  return "No board matches. A label must be typed in full, as in shop=north.";
}

interface MarkButtonsProps {
  readonly total: number;
  readonly shown: readonly BoardRow[];
  readonly marks: readonly BoardMark[];
  readonly onChange: (marks: readonly BoardMark[]) => void;
}

/** Each button says how many boards are left when it is pressed. */
function MarkButtons({ total, shown, marks, onChange }: MarkButtonsProps) {
  return (
    <fieldset class="chips" aria-label="Boards to show">
      <button type="button" class="chip" aria-pressed={marks.length === 0} onClick={() => onChange([])}>
        All <b>{total}</b>
      </button>
      {boardMarks.map((mark) => {
        const isPressed = marks.includes(mark);
        const next = isPressed ? marks.filter((each) => each !== mark) : [...marks, mark];
        return (
          <button key={mark} type="button" class="chip" aria-pressed={isPressed} onClick={() => onChange(next)}>
            {markWords[mark]} <b>{countMarked(shown, mark)}</b>
          </button>
        );
      })}
    </fieldset>
  );
}
