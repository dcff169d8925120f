/** The table of a BoardJob's results, as its subresource `runs` returns it. */

import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { BoardJob } from "./board-job.ts";
import { boardStates } from "./board-job-status.ts";
import { type JobReport, jobReportSchema } from "./run.ts";

/** A GET returns a `RunTable` as JSON. `board=NAME` limits it to one board, and `logs=true` adds the logs' ends. */
export const runsSubresource = "runs";

const rowSchema = z.object({
  board: z.string(),
  /** From the job's status, which follows a report within seconds. */
  state: z.enum(boardStates),
  message: z.string().optional(),
  /** False if the board may have runs that it has not handed in. */
  isOnline: z.boolean(),
  /** Absent if this voter has heard nothing from the board since its own start: the runs are unknown. */
  report: jobReportSchema.optional(),
});
export type RunRow = z.infer<typeof rowSchema>;

export const runTableSchema = z.object({ namespace: z.string(), name: z.string(), boards: z.array(rowSchema) });
export type RunTable = z.infer<typeof runTableSchema>;

/** The reports that a voter holds in its memory. */
export interface HeldReports {
  reportOf(board: string, jobUid: string): JobReport | undefined;
  /** Calls `listener` with the uid of each job about which a board has reported a change. Returns a function that ends this. */
  onChange(listener: (jobUid: string, board: string) => void): () => void;
}

export interface TableSources extends Pick<HeldReports, "reportOf"> {
  isOnline(board: string): boolean;
  /** Logs are output of pods, which must be on no topic. */
  readonly withLogs: boolean;
}

/** Makes one row for each selected board, in the order of their names. */
export function buildRunTable({ metadata, status }: BoardJob, sources: TableSources): RunTable {
  const { namespace = "", name, uid = "" } = metadata;
  const boards = (status.boards ?? []).flatMap(({ state, message, names }) =>
    names.map((board): RunRow => {
      const report = sources.reportOf(board, uid);
      const shown = report === undefined || sources.withLogs ? report : withoutLogs(report);
      return { board, state, message, isOnline: sources.isOnline(board), report: shown };
    }),
  );
  return { namespace, name, boards: boards.sort((one, other) => (one.board < other.board ? -1 : 1)) };
}

export function withoutLogs(report: JobReport): JobReport {
  return { ...report, runs: report.runs.map(({ log: _, ...run }) => run) };
}

export function runTablePath({ namespace, name }: { readonly namespace: string; readonly name: string }): string {
  return `${apiPath({ resource: "boardjobs", namespace, name })}/${runsSubresource}`;
}
