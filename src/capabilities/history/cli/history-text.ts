/** The history as a table, in the terminal's time zone. */
import { textTable } from "#cli/output.ts";
import type { HistoryEntry } from "#protocol/telemetry/history-entry.ts";
import { describeDuration } from "../contract/wording.ts";

export function formatHistory(entries: readonly HistoryEntry[]): string {
  const rows = entries.flatMap((entry) => {
    const { startsAt, title, detail } = entry;
    const row = [formatLocalTime(startsAt), describeDuration(entry).replace(/^for /, ""), title];
    return detail === undefined ? [row] : [row, ["", "", `  ${detail}`]];
  });
  return textTable([["TIME", "LASTED", "WHAT"], ...rows]);
}

/** As in `2027-05-01 20:00:05`, which `--since` takes. */
function formatLocalTime(time: string): string {
  const date = new Date(time);
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 19).replace("T", " ");
}
