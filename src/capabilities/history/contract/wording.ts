/** The words around the entries' titles, for the command and the dashboard. */
import { formatSpan } from "#lib/duration-text.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import type { HistoryPage } from "./read-history.ts";

/** Returns words such as `for 63 seconds` or `3 times in 12 minutes`; none for something that took no time. */
export function describeDuration(entry: HistoryEntry): string {
  const { durationSeconds, count, isOpen } = entry;
  if (durationSeconds === undefined) return count > 1 ? `${count} times` : "";
  const duration = formatSpan(durationSeconds * 1000, entry) + (isOpen ? " so far" : "");
  return count > 1 ? `${count} times in ${duration}` : `for ${duration}`;
}

/** Returns a sentence for each reason why the page is incomplete. */
export function listHistoryNotes({ omitted, damaged }: HistoryPage): string[] {
  const notes: string[] = [];
  if (omitted > 0) notes.push(`${omitted} older ${omitted === 1 ? "entry is" : "entries are"} not shown.`);
  if (damaged > 0) notes.push(`${damaged} stored ${damaged === 1 ? "entry is" : "entries are"} damaged, and left out.`);
  return notes;
}
