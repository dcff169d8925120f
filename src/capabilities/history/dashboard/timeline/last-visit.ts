/** Tells one visit of the first page from the next, and picks the news between them. Pure. */
import { z } from "zod";
import { mergeByCause } from "#dashboard/state/merge-by-cause.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";

/** A reload, or a look at other pages, continues the visit. */
const pauseMsMax = 30 * 60_000;

/** Both times are by the browser's clock. */
const visitSchema = z.object({
  /** The end of the visit before; absent during the first one. */
  previousMs: z.number().optional(),
  seenMs: z.number(),
});
export type Visit = z.infer<typeof visitSchema>;

/** Returns the visit that a look at `nowMs` belongs to. `stored` is the last result, or anything else. */
export function noteVisit(stored: unknown, nowMs: number): Visit {
  const last = visitSchema.safeParse(stored).data;
  if (last === undefined || last.seenMs > nowMs) return { seenMs: nowMs };
  return nowMs - last.seenMs > pauseMsMax ? { previousMs: last.seenMs, seenMs: nowMs } : { ...last, seenMs: nowMs };
}

/** Picks the newest entries, troubles before others, and keeps their order. */
export function pickNews(entries: readonly HistoryEntry[], count: number): { shown: HistoryEntry[]; left: number } {
  const causes = mergeByCause(entries, ({ boards }) => boards?.[0]);
  const rank = ({ severity }: HistoryEntry) => (severity === "info" ? 0 : 1);
  const picked = new Set(causes.toSorted((one, other) => rank(one) - rank(other)).slice(-count));
  return { shown: causes.filter((entry) => picked.has(entry)), left: causes.length - picked.size };
}
