/** The order and the wording of the table of runs, for the command line and the dashboard. It loads no schema. */
import { compareNames } from "#lib/by-name.ts";
import { formatLocalTime } from "#lib/local-time.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { BoardState } from "./board-job-status.ts";
import type { Run } from "./run.ts";
import type { RunRow } from "./run-table.ts";

/** Boards that need a person come first. */
const ranks: Readonly<Record<BoardState, number>> = {
  Failed: 0,
  Missed: 1,
  Refused: 3,
  Waiting: 4,
  Unaware: 5,
  Held: 6,
  Ready: 7,
  Succeeded: 8,
};

const stateNotes: Readonly<Partial<Record<BoardState, string>>> = {
  Unaware: "the last change is not confirmed yet",
  Held: "the stage has not begun",
};

/** Sorts by state, then offline boards first, then by name. */
export function sortRows(rows: readonly RunRow[]): RunRow[] {
  return rows.toSorted(
    (one, other) =>
      ranks[one.state] - ranks[other.state] ||
      Number(one.isOnline) - Number(other.isOnline) ||
      compareNames(one.board, other.board),
  );
}

/** Explains a state that the board's runs do not explain. */
function explainState({ state, message }: Pick<RunRow, "state" | "message">): string | undefined {
  return state === "Failed" || state === "Missed" ? undefined : (message ?? stateNotes[state]);
}

/** Lists what a reader must know besides the board's runs. */
export function listRowNotes(row: RunRow): string[] {
  const { isOnline, report, message } = row;
  const cause = explainState(row) ?? (report === undefined ? message : report.obstacle);
  const absence = isRunUnknown(row)
    ? "the runs are unknown until the return"
    : "later runs are handed in at the return";
  return [
    ...(cause === undefined ? [] : [cause]),
    ...(isOnline ? [] : [`offline; ${absence}`]),
    ...(isOnline && isRunUnknown(row) && row.state !== "Unaware" ? ["no runs are reported to this voter yet"] : []),
    ...(report?.isDateUnsure ? ["the date is not sure, so times are estimates"] : []),
  ];
}

/** Whether the board may have runs of which the table has none. */
export function isRunUnknown({ state, report }: RunRow): boolean {
  return report === undefined && state !== "Refused" && state !== "Held";
}

/** Such as `Failed`, `Timed out` or `Missed 3`. */
export function formatOutcome({ outcome, missed = 1 }: Run): string {
  if (outcome === "Missed" && missed > 1) return `Missed ${missed}`;
  return outcome === "TimedOut" ? "Timed out" : outcome;
}

/** The start of a run, or the time for which a missed one was scheduled. */
export function timeOfRunMs({ startedMs, scheduledMs }: Run): number | undefined {
  return startedMs ?? scheduledMs;
}

/** In the reader's time zone. `~` marks a board's estimate. */
export function formatRunTime(atMs: number | undefined, isDateUnsure: boolean | undefined, nowMs: number): string {
  return atMs === undefined ? "" : `${isDateUnsure ? "~" : ""}${formatLocalTime(new Date(atMs).toISOString(), nowMs)}`;
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: colours are what is removed
const colours = /\u001b\[[\d;]*m/g;

export function listLogLines({ log = "" }: Run): string[] {
  const text = log.replace(colours, "").trimEnd();
  return text === "" ? [] : text.split(/\r?\n/);
}

/** The cause of the outcome and the last line of the log, as far as the run has them. */
export function summarizeRun(run: Run, lineLengthMax?: number): string {
  const line = listLogLines(run).at(-1);
  return [run.message, line && toOneLine(line, lineLengthMax)].filter((text) => text !== undefined).join(": ");
}
