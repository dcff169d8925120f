/** The table of bridges in `bramble mqtt status`, and in `bramble status` on a board. */

import { shortDuration } from "#api/printing.ts";
import { type FactTable, listFacts } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { BridgeOverview } from "#protocol/telemetry/bridge-telemetry.ts";
import {
  countDrops,
  describeDrops,
  describeLastError,
  describeProgress,
  describeSession,
  describeState,
  measureAgeMs,
} from "../contract/bridge-summary.ts";

/** With `nowMs`, the table shows the age of the figures. Leave it out for figures that are known to be current. */
export function formatBridgeTable(entries: readonly BridgeOverview[], nowMs?: number): string {
  const measureAgeSeconds = (entry: BridgeOverview) =>
    nowMs === undefined ? 0 : Math.floor(measureAgeMs(entry, nowMs) / 1_000);
  const hasSessions = entries.some(({ session }) => session !== undefined);
  const rows = entries.map((entry) => [
    entry.namespace,
    entry.name,
    entry.node,
    describeState(entry),
    entry.backlogMessages === 0 ? "0" : `${entry.backlogMessages} (${byteText(entry.backlogBytes)})`,
    entry.oldestAgeSeconds === undefined ? "-" : shortDuration(entry.oldestAgeSeconds * 1_000),
    describeDrops(entry),
    ...(nowMs === undefined ? [] : [`${shortDuration(measureAgeMs(entry, nowMs))} ago`]),
    ...(hasSessions ? [entry.session === undefined ? "-" : describeSession(entry.session)] : []),
    describeLastError(entry) ?? "-",
  ]);
  const heads = [
    "NAMESPACE",
    "BRIDGE",
    "BOARD",
    "STATE",
    "BACKLOG",
    "OLDEST",
    "DROPPED",
    ...(nowMs === undefined ? [] : ["COUNTED"]),
    ...(hasSessions ? ["SESSION"] : []),
    "LAST ERROR",
  ];
  const table = textTable([heads, ...rows.map((row) => row.map((cell) => toOneLine(cell)))]);
  const notes = entries.flatMap((entry) =>
    describeProgress(entry, measureAgeSeconds(entry)).map(
      (note) => `${toOneLine(`${entry.namespace}/${entry.name} on ${entry.node}: ${note}`)}\n`,
    ),
  );
  return notes.length === 0 ? table : `${table}\n${notes.join("")}`;
}

export function listBridgeFacts(entries: readonly BridgeOverview[]): FactTable {
  return listFacts(
    entries,
    "namespace",
    "name",
    "node",
    { state: describeState },
    "backlogMessages",
    "backlogBytes",
    "oldestAgeSeconds",
    "clearSeconds",
    {
      droppedMessages: countDrops,
      sessionKeptSeconds: ({ session }) => session?.keptSeconds,
      sessionsLost: ({ session }) => session?.lost,
    },
    "time",
    "lastError",
  );
}
