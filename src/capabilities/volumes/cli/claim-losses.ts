/** Shows for each claim, writable hostPath and backlog of an MqttBridge which data would be lost with its board. */

import { shortDuration } from "#api/printing.ts";
import { textTable } from "#cli/output.ts";
import { toOneLine } from "#lib/one-line.ts";
import { describeBacklog, describeDataLoss } from "#protocol/telemetry/data-losses.ts";
import type { ClaimOverview, Overview } from "#protocol/telemetry/overview.ts";

/** Returns the table of `bramble volume status`, or undefined if no data is on a board. */
export function formatDataLossTable({
  claims = [],
  paths = [],
  bridges = [],
}: Pick<Overview, "claims" | "paths" | "bridges">): string | undefined {
  const ofPaths = paths.map(({ namespaces, path, ...rest }) => ({
    ...rest,
    namespace: namespaces.join(),
    name: toOneLine(path),
    copies: [],
  }));
  const rows = [...claims, ...ofPaths].map((claim) => [
    claim.namespace,
    claim.name,
    describeBoard(claim),
    describeCopies(claim),
    claim.backupAgeMs === undefined ? "none" : `${shortDuration(claim.backupAgeMs)} old`,
    describeDataLoss(claim),
  ]);
  const backlogs = bridges.flatMap((entry) => {
    const backlog = describeBacklog(entry);
    const board = entry.isOffline ? `${entry.node} (offline)` : entry.node;
    return backlog === undefined ? [] : [[entry.namespace, `mqttbridge/${entry.name}`, board, "none", "none", backlog]];
  });
  if (rows.length + backlogs.length === 0) return undefined;
  const name = ["CLAIM", ...(paths.length > 0 ? ["PATH"] : []), ...(backlogs.length > 0 ? ["BRIDGE"] : [])].join(
    " OR ",
  );
  return textTable([["NAMESPACE", name, "BOARD", "COPIES", "BACKUP", "LOST WITH THE BOARD"], ...rows, ...backlogs]);
}

function describeBoard({ node = "-", offlineMs, isMissing }: ClaimOverview): string {
  if (offlineMs !== undefined) return `${node} (offline)`;
  return isMissing ? `${node} (data missing)` : node;
}

function describeCopies({ copies }: ClaimOverview): string {
  const texts = copies.map(({ node, state, ageMs, isOnline, damage }) => {
    const age = ageMs === undefined ? [] : [`${shortDuration(ageMs)} old`];
    const notes = [
      ...age,
      ...(state === "Complete" ? [] : [state.toLowerCase()]),
      ...(damage === undefined ? [] : ["damaged"]),
      ...(isOnline ? [] : ["offline"]),
    ];
    return notes.length === 0 ? node : `${node} (${notes.join(", ")})`;
  });
  return texts.join(", ") || "none";
}
