/** The entries of the history above a chart. A mark shows its words on hover, focus or a tap. */
import { useState } from "preact/hooks";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { describeDuration } from "../../contract/wording.ts";
import { formatMoment } from "./chart-layouts.ts";

export interface Mark {
  /** Pixels from the start of the time axis. */
  readonly x: number;
  readonly entries: HistoryEntry[];
}

/** The width of a mark's button. Entries that are closer share one. */
const markPixels = 24;
const shownMax = 4;

/** An entry that began before the chart is marked at its start. */
export function placeMarks(
  entries: readonly HistoryEntry[],
  fromSeconds: number,
  toSeconds: number,
  width: number,
): Mark[] {
  const xOf = (entry: HistoryEntry) =>
    width * Math.min(1, Math.max(0, (startSeconds(entry) - fromSeconds) / (toSeconds - fromSeconds)));
  const marks: Mark[] = [];
  for (const entry of entries.toSorted((one, other) => xOf(one) - xOf(other))) {
    const last = marks.at(-1);
    if (last !== undefined && xOf(entry) - last.x < markPixels) last.entries.push(entry);
    else marks.push({ x: xOf(entry), entries: [entry] });
  }
  return marks;
}

interface ChartMarksProps {
  readonly marks: readonly Mark[];
  /** All charts of a card have the same marks, so only the first one's are stops of the Tab key. */
  readonly isFirst: boolean;
}

export function ChartMarks({ marks, isFirst }: ChartMarksProps) {
  const [openId, setOpenId] = useState<string | undefined>(undefined);
  const close = () => setOpenId(undefined);
  const opened = marks.find(({ entries }) => entries[0]?.id === openId);
  return (
    <div class="chart-marks" onPointerLeave={({ pointerType }) => pointerType === "mouse" && close()}>
      {marks.map(({ x, entries }) => {
        const open = () => setOpenId(entries[0]?.id);
        return (
          <button
            key={entries[0]?.id}
            type="button"
            class={`chart-mark is-${worstSeverity(entries)}`}
            style={{ left: `${x}px` }}
            tabIndex={isFirst ? 0 : -1}
            aria-label={`${entries.length > 1 ? `${entries.length} entries: ` : ""}${listWords(entries).join("; ")}`}
            onPointerEnter={open}
            onFocus={open}
            onClick={open}
            onBlur={close}
            onKeyDown={({ key }) => key === "Escape" && close()}
          >
            <span>{entries.length > 9 ? "+" : entries.length > 1 && entries.length}</span>
          </button>
        );
      })}
      {opened !== undefined && (
        <div class="chart-words" aria-hidden="true">
          {listWords(opened.entries).map((words) => (
            <p key={words}>{words}</p>
          ))}
        </div>
      )}
    </div>
  );
}

function startSeconds({ startsAt }: HistoryEntry): number {
  return Date.parse(startsAt) / 1_000;
}

function worstSeverity(entries: readonly HistoryEntry[]): HistoryEntry["severity"] {
  return (["critical", "warning"] as const).find((each) => entries.some(({ severity }) => severity === each)) ?? "info";
}

/** If there are too many entries, problems come first. */
function listWords(entries: readonly HistoryEntry[]): string[] {
  const chosen = entries
    .toSorted((one, other) => Number(one.severity === "info") - Number(other.severity === "info"))
    .slice(0, shownMax);
  const words = entries
    .filter((entry) => chosen.includes(entry))
    .map(
      (entry) =>
        `${formatMoment(startSeconds(entry))}: ${[entry.title, describeDuration(entry)].filter(Boolean).join(", ")}`,
    );
  return entries.length > shownMax ? [...words, `and ${entries.length - shownMax} more`] : words;
}
