/** The public topic of a BoardJob, whose size does not grow beyond a limit with the fleet. Pure. */
import type { BoardJobTelemetry } from "#protocol/telemetry/board-job-telemetry.ts";
import type { BoardJob } from "../../contract/board-job.ts";
import type { Run } from "../../contract/run.ts";
import type { RunRow } from "../../contract/run-table.ts";
import { sortRows, timeOfRunMs } from "../../contract/run-words.ts";

type BoardEntry = BoardJobTelemetry["boards"][number];

/** The most boards, and the most runs of all boards together. */
const entriesMax = 300;
/** Later dates have no form in RFC 3339. Only a broken clock reports one. */
const dateMsMax = Date.UTC(9999, 11, 31);

export function buildTopicPayload({ spec, status }: BoardJob, rows: readonly RunRow[]): BoardJobTelemetry {
  const sorted = sortRows(rows);
  const shown = sorted.slice(0, entriesMax);
  const runsMax = Math.floor(entriesMax / shown.length);
  return {
    phase: status.phase,
    message: status.message,
    schedule: spec.schedule,
    states: Array.from(
      Map.groupBy(sorted, ({ state }) => state),
      ([state, own]) => ({ state, count: own.length }),
    ),
    boards: shown.map((row) => describeBoard(row, runsMax)),
  };
}

function describeBoard({ board, state, message, isOnline, report }: RunRow, runsMax: number): BoardEntry {
  return {
    node: board,
    state,
    message,
    isOnline,
    isDateUnsure: report?.isDateUnsure,
    nextRun: formatDate(report?.nextMs),
    runs: report?.runs.toReversed().slice(0, runsMax).map(describeRun),
  };
}

function describeRun(run: Run): NonNullable<BoardEntry["runs"]>[number] {
  const { outcome, durationMs, exitCode, missed, message } = run;
  const durationSeconds = durationMs === undefined ? undefined : durationMs / 1_000;
  return { outcome, time: formatDate(timeOfRunMs(run)), durationSeconds, exitCode, missed, message };
}

function formatDate(atMs: number | undefined): string | undefined {
  return atMs === undefined || atMs > dateMsMax ? undefined : new Date(atMs).toISOString();
}
