/** Describes a BoardJob of this board for `bramble status` on its site. Pure. */
import type { BoardJobSummary } from "#protocol/board-job-summary.ts";
import type { JobReport } from "../contract/run.ts";
import { formatOutcome, timeOfRunMs } from "../contract/run-words.ts";
import type { SliceOrder } from "../contract/slice-order.ts";

export function summarizeJob({ metadata, spec }: SliceOrder, report: JobReport | undefined): BoardJobSummary {
  const last = report?.runs.at(-1);
  const notes = [
    spec.suspend ? "suspended" : undefined,
    spec.isHeld ? "its stage has not begun" : undefined,
    report?.obstacle,
    last?.message,
    report?.isDateUnsure ? "the date is not sure, so times are estimates" : undefined,
  ];
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    lastMs: last && timeOfRunMs(last),
    result: last && formatOutcome(last),
    nextMs: report?.nextMs,
    notes: notes.filter((note) => note !== undefined),
  };
}
