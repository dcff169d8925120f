/** What a board keeps on its disk about one BoardJob, and how runs enter it. Pure. */
import { z } from "zod";
import { lifetimes } from "#lib/lifetimes.ts";
import { toOneLine } from "#lib/one-line.ts";
import { jobReportSchema, messageLengthMax, type Run } from "../contract/run.ts";

/** One reading of both clocks. Monotonic times can be compared only within one `process`. */
const readingSchema = z.object({ dateMs: z.number(), monotonicMs: z.number(), process: z.string() });
export type Reading = z.infer<typeof readingSchema>;

const spanSchema = z.object({ fromMs: z.number(), toMs: z.number() });
export type Span = z.infer<typeof spanSchema>;

export const recordSchema = jobReportSchema.pick({ runs: true, totals: true }).extend({
  /** `NAMESPACE/NAME`, by which a job that was made again finds the runs of its predecessor. */
  job: z.string().optional(),
  /** The zone of the last plan. After a change of the zone, nothing is due up to `changedMs`. */
  zone: z.object({ name: z.string(), changedMs: z.number().optional() }).optional(),
  /** The clocks at the last plan. */
  seen: readingSchema.optional(),
  /** Every scheduled time up to this date has been started or noted as missed. Absent while the board lacks the job. */
  handledMs: z.number().optional(),
  /** The latest periods in which each scheduled time was started. Without a schedule, the orders' `since`. */
  started: z.array(spanSchema),
  /** Times in `started` are not repeated up to this date. Later ones were started by a clock that was far ahead. */
  trustedUntilMs: z.number().optional(),
  /** The last `since` of a scheduled order. */
  sinceMs: z.number().optional(),
  /** Whether this record replaces a damaged one, and has not noted that yet. */
  isLost: z.boolean().optional(),
  lastStart: readingSchema.extend({ scheduledMs: z.number() }).optional(),
});
export type JobRecord = z.infer<typeof recordSchema>;

export const emptyRecord: JobRecord = { runs: [], totals: { succeeded: 0, failed: 0, missed: 0 }, started: [] };

export type RunEnd = Pick<Run, "durationMs" | "exitCode" | "message" | "log"> & {
  readonly outcome: "Succeeded" | "Failed" | "TimedOut" | "Interrupted";
};

export function findRunning({ runs }: JobRecord): Run | undefined {
  return runs.find(({ outcome }) => outcome === "Running");
}

export function addRun(record: JobRecord, run: Omit<Run, "number">): JobRecord {
  const number = (record.runs.at(-1)?.number ?? 0) + 1;
  return withRuns(record, [...record.runs, { number, ...run }]);
}

export function endRun(record: JobRecord, end: RunEnd): JobRecord {
  const total = end.outcome === "Succeeded" ? "succeeded" : "failed";
  const totals = { ...record.totals, [total]: record.totals[total] + 1 };
  const ended = { ...end, message: end.message && toMessage(end.message) };
  const runs = record.runs.map((run) => (run.outcome === "Running" ? { ...run, ...ended } : run));
  return withRuns({ ...record, totals }, runs);
}

type Misses = Pick<Run, "version" | "scheduledMs" | "isDateUnsure"> & { missed: number; message: string };

/** Misses in a row share one entry, so that they do not push the real runs out. */
export function addMisses(record: JobRecord, misses: Misses): JobRecord {
  const counted = { ...record, totals: { ...record.totals, missed: record.totals.missed + misses.missed } };
  const entry = { ...misses, outcome: "Missed", message: toMessage(misses.message) } as const;
  const last = record.runs.at(-1);
  if (last?.outcome !== "Missed") return addRun(counted, entry);
  const merged = { ...entry, number: last.number, missed: (last.missed ?? 0) + misses.missed };
  return { ...counted, runs: record.runs.with(-1, merged) };
}

/** The record of a job that has left the slice. It keeps what was started, because the job may return. */
export function setAside({ handledMs: _, ...record }: JobRecord): JobRecord {
  return { ...record, runs: record.runs.map(({ log: __, ...run }) => run) };
}

/** The first record of a scheduled job that replaces one of the same name. It repeats no time that the former has started. */
export function succeedRecord({ started, zone, lastStart }: JobRecord): JobRecord {
  return { ...emptyRecord, started, zone, lastStart };
}

export function toMessage(text: string): string {
  return toOneLine(text, messageLengthMax).slice(0, messageLengthMax);
}

/** Applies the limits. A run that stays as it is keeps its identity. */
function withRuns(record: JobRecord, all: readonly Run[]): JobRecord {
  const { countMax, allLogsBytes } = lifetimes.boardJobRuns;
  const lastBad = all.findLast(({ outcome }) => outcome !== "Succeeded" && outcome !== "Running");
  const runs = all.filter(
    (run, index) => index >= all.length - countMax || run === lastBad || run.outcome === "Running",
  );
  let freeBytes = allLogsBytes - (lastBad?.log?.length ?? 0);
  const fitLog = (run: Run): Run => {
    if (run === lastBad || run.log === undefined) return run;
    freeBytes -= run.log.length;
    const { log: _, ...withoutLog } = run;
    return freeBytes >= 0 ? run : withoutLog;
  };
  return { ...record, runs: runs.toReversed().map(fitLog).reverse() };
}
