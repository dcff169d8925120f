/** The table of a BoardJob's runs. */

import { shortDuration } from "#api/printing.ts";
import { type FactTable, listFacts, toIsoTime } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Run } from "../contract/run.ts";
import type { RunRow, RunTable } from "../contract/run-table.ts";
import {
  formatOutcome,
  formatRunTime,
  isRunUnknown,
  listRowNotes,
  sortRows,
  summarizeRun,
  timeOfRunMs,
} from "../contract/run-words.ts";

/** A table of more boards shows only the first ones of each state, with their last run. */
const fewBoardsMax = 20;
const boardsOfStateMax = 5;
const runsOfBoardMax = 3;
const logLengthMax = 80;
const notesMax = 20;

export interface RunTableView {
  /** Shows every board and every run. */
  readonly isWide: boolean;
  readonly hasHeaders: boolean;
  /** The command that shows what was left out. */
  readonly wideCommand: string;
  readonly nowMs: number;
}

export function formatRunTable(rows: readonly RunRow[], view: RunTableView): string {
  if (rows.length === 0) return "No board is selected yet.\n";
  const sorted = sortRows(rows);
  const isGrouped = !view.isWide && rows.length > fewBoardsMax;
  const runsMax = view.isWide || rows.length === 1 ? Number.POSITIVE_INFINITY : isGrouped ? 1 : runsOfBoardMax;
  const lines = Array.from(Map.groupBy(sorted, formatState)).flatMap(([state, alike]) => {
    const shown = isGrouped ? alike.slice(0, boardsOfStateMax) : alike;
    const more = alike.length - shown.length;
    return [...shown.flatMap((row) => formatBoard(row, runsMax, view)), ...(more > 0 ? [[`${more} more`, state]] : [])];
  });
  const headers = ["BOARD", "STATE", "NEXT", "TIME", "RESULT", "TOOK", "END OF LOG"];
  if (!view.hasHeaders) return textTable(lines);
  const isCut = isGrouped || rows.some((row) => chooseRuns(row, runsMax).length < (row.report?.runs.length ?? 0));
  const notes = [...formatNotes(sorted, view), ...(isCut ? [`All boards and runs: ${view.wideCommand}`] : [])];
  return `${textTable([headers, ...lines])}${notes.length === 0 ? "" : `\n${notes.join("\n")}\n`}`;
}

/** Has a row for each run, and one for each board without a run. */
export function listRunFacts(tables: readonly RunTable[]): FactTable {
  const rows = tables.flatMap(({ namespace, name: job, boards }) =>
    sortRows(boards).flatMap((row) => {
      const runs = row.report?.runs.toReversed() ?? [];
      return (runs.length > 0 ? runs : [undefined]).map((run) => ({ ...row, namespace, job, run }));
    }),
  );
  return listFacts(rows, "namespace", "job", "board", "state", "isOnline", {
    next: ({ report }) => toIsoTime(report?.nextMs),
    time: ({ run }) => toIsoTime(run && timeOfRunMs(run)),
    isDateUnsure: ({ run, report }) => (run ?? report)?.isDateUnsure === true,
    outcome: ({ run }) => run?.outcome,
    missed: ({ run }) => run?.missed,
    durationMs: ({ run }) => run?.durationMs,
    exitCode: ({ run }) => run?.exitCode,
    summary: ({ run }) => run && summarizeRun(run, undefined),
    notes: listRowNotes,
  });
}

function formatState({ state, isOnline }: RunRow): string {
  return isOnline ? state : `${state}, offline`;
}

function formatBoard(row: RunRow, runsMax: number, { isWide, nowMs }: RunTableView): string[][] {
  const head = [row.board, formatState(row), formatRunTime(row.report?.nextMs, row.report?.isDateUnsure, nowMs) || "-"];
  const runs = chooseRuns(row, runsMax);
  if (runs.length === 0) return [[...head, "-", isRunUnknown(row) ? "unknown" : "no run", "-", ""]];
  return runs.map((run, index) => [
    ...(index === 0 || isWide ? head : ["", "", ""]),
    formatRunTime(timeOfRunMs(run), run.isDateUnsure, nowMs) || "-",
    formatOutcome(run),
    run.durationMs === undefined ? "-" : shortDuration(run.durationMs),
    summarizeRun(run, isWide ? undefined : logLengthMax),
  ]);
}

/** The newest runs first. The last one that did not succeed is never left out. */
function chooseRuns({ report }: RunRow, runsMax: number): Run[] {
  const runs = report?.runs.toReversed() ?? [];
  const lastBad = runs.find(({ outcome }) => outcome !== "Succeeded" && outcome !== "Running");
  return runs.filter((run, index) => index < runsMax || run === lastBad);
}

/** Writes each note once, for all boards that have it. */
function formatNotes(rows: readonly RunRow[], { isWide }: RunTableView): string[] {
  const noted = rows.flatMap((row) => listRowNotes(row).map((note) => ({ board: row.board, note })));
  const lines = Array.from(
    Map.groupBy(noted, ({ note }) => note),
    ([note, own]) => `${formatBoardNames(own.map(({ board }) => board))}: ${toOneLine(note)}`,
  );
  return isWide ? lines : lines.slice(0, notesMax);
}
