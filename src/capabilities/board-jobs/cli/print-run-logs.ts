/** `bramble logs boardjob/NAME`: the ends of the logs that the boards have handed in. */
import { formatTime } from "#api/meta/time.ts";
import type { HistoryFlags } from "#cli/objects/log-history.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import { poll } from "#lib/poll.ts";
import type { Run } from "../contract/run.ts";
import type { RunRow } from "../contract/run-table.ts";
import { formatOutcome, formatRunTime, isRunUnknown, listLogLines, timeOfRunMs } from "../contract/run-words.ts";
import { readRunTable } from "./read-run-table.ts";

const followEveryMs = 3_000;

/** Prints each board's last run; with `--history` or `--since`, all that it keeps. Throws `UsageError`. */
export async function printRunLogs(session: ObjectSession, name: string, flags: HistoryFlags): Promise<void> {
  if (flags.container !== undefined || flags.limitBytes !== undefined || flags.selector !== undefined)
    throw new UsageError("a run has one short log for all its containers: leave out -c, -l and --limit-bytes");
  const { io } = session;
  const readRows = async () =>
    (await readRunTable(session, name)).boards.filter(({ board }) => flags.onBoards?.(board) ?? true);
  const rows = await readRows();
  if (rows.length === 0)
    throw new UsageError(`${name} runs on no such board: see \`bramble get runs -n ${session.namespace} ${name}\``);
  const gaps = Map.groupBy(rows, findGap);
  for (const row of rows) for (const run of chooseRuns(row, flags, io.nowMs())) printRun(session, row, run, flags);
  for (const [gap, own] of gaps) if (gap) io.err(`${formatBoardNames(own.map(({ board }) => board))}: ${gap}\n`);
  if (!flags.follow) return;

  const lastNumbers = new Map(rows.map((row) => [row.board, listEnded(row).at(-1)?.number]));
  await poll(io, { everyMs: followEveryMs, signal: io.signal }, async () => {
    for (const row of await readRows()) {
      for (const run of listEnded(row).filter(({ number }) => number > (lastNumbers.get(row.board) ?? -1))) {
        printRun(session, row, run, flags);
        lastNumbers.set(row.board, run.number);
      }
    }
    return false;
  });
}

function listEnded({ report }: RunRow): Run[] {
  return report?.runs.filter(({ outcome }) => outcome !== "Running") ?? [];
}

/** Says why the board's last log may be missing. */
function findGap(row: RunRow): string | undefined {
  if (isRunUnknown(row)) return row.isOnline ? "no runs reported to this voter yet" : "offline; the runs are unknown";
  if (!row.isOnline) return "offline; later runs are missing";
  if (row.report?.runs.at(-1)?.outcome === "Running") return "a run is under way; its log comes when it ends";
  return listEnded(row).length === 0 ? "no run yet" : undefined;
}

function chooseRuns(row: RunRow, { history, previous, sinceMs, until }: HistoryFlags, nowMs: number): Run[] {
  const ended = listEnded(row);
  if (!history && sinceMs === undefined) return previous ? ended.slice(-2, -1) : ended.slice(-1);
  return ended.filter((run) => {
    const ageMs = nowMs - (timeOfRunMs(run) ?? nowMs);
    return ageMs <= (sinceMs ?? Number.POSITIVE_INFINITY) && ageMs >= (until ?? Number.NEGATIVE_INFINITY);
  });
}

/** The lines are always escaped, so that none can pass for another board's. */
function printRun({ io }: ObjectSession, { board }: RunRow, run: Run, flags: HistoryFlags): void {
  const atMs = timeOfRunMs(run);
  const time =
    flags.timestamps && atMs !== undefined ? formatTime(atMs) : formatRunTime(atMs, run.isDateUnsure, io.nowMs());
  const label = `[${`${board} ${time}`.trim()}] `;
  const all = listLogLines(run);
  const wanted = flags.search?.toLowerCase() ?? "";
  const found = all.filter((line) => line.toLowerCase().includes(wanted));
  for (const line of found.slice(Math.max(0, found.length - (flags.tail ?? found.length))))
    io.out(`${flags.prefix === false ? "" : label}${line}\n`);
  if (wanted !== "" || (run.outcome === "Succeeded" && all.length > 0)) return;
  const cause = run.message === undefined ? "" : `: ${toOneLine(run.message)}`;
  const noLog = run.log === undefined ? " (no log is kept)" : " (no output)";
  io.err(`${label}${formatOutcome(run)}${cause}${all.length > 0 || run.outcome === "Missed" ? "" : noLog}\n`);
}
