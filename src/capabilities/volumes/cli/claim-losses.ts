/** Shows for each claim, writable hostPath and backlog of an MqttBridge which data would be lost with its board. */

import { shortDuration } from "#api/printing.ts";
import { type FactTable, listFacts } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { toOneLine } from "#lib/one-line.ts";
import { describeBacklog, describeDataLoss, listCompleteCopies } from "#protocol/telemetry/data-losses.ts";
import type { ClaimOverview, Overview } from "#protocol/telemetry/overview.ts";

/** Returns the table of `bramble volume status`. Its text is empty if no data is on a board. */
export function describeDataLosses({
  claims = [],
  paths = [],
  bridges = [],
}: Pick<Overview, "claims" | "paths" | "bridges">): { readonly text: string; readonly items: FactTable } {
  const ofPaths = paths.map(({ namespaces, path, ...rest }) => ({
    ...rest,
    namespace: namespaces.join(),
    name: toOneLine(path),
    copies: [],
  }));
  const data = [
    ...claims.map((claim) => ({ ...claim, type: "claim" })),
    ...ofPaths.map((path) => ({ ...path, type: "path" })),
  ];
  const backlogs = bridges.flatMap((entry) => {
    const { namespace, name, node, isOffline } = entry;
    const loss = describeBacklog(entry);
    return loss === undefined
      ? []
      : {
          type: "bridge",
          namespace,
          name: `mqttbridge/${name}`,
          node,
          copies: [],
          offlineMs: isOffline ? 0 : undefined,
          loss,
        };
  });
  const all: (ClaimOverview & { type: string; loss: string })[] = [
    ...data.map((each) => ({ ...each, loss: describeDataLoss(each) })),
    ...backlogs,
  ];
  const rows = all.map((claim) => [
    claim.namespace,
    claim.name,
    describeBoard(claim),
    describeCopies(claim),
    claim.backupAgeMs === undefined ? "none" : `${shortDuration(claim.backupAgeMs)} old`,
    claim.loss,
  ]);
  const name = ["CLAIM", ...(paths.length > 0 ? ["PATH"] : []), ...(backlogs.length > 0 ? ["BRIDGE"] : [])].join(
    " OR ",
  );
  return {
    text:
      rows.length === 0
        ? ""
        : textTable([["NAMESPACE", name, "BOARD", "COPIES", "BACKUP", "LOST WITH THE BOARD"], ...rows]),
    items: listFacts(
      all,
      "type",
      "namespace",
      "name",
      {
        board: ({ node }) => node,
        isOffline: ({ offlineMs }) => offlineMs !== undefined,
        isMissing: ({ isMissing }) => isMissing === true,
        copies: ({ copies }) => copies.map(({ node }) => node),
        completeCopies: (claim) => listCompleteCopies(claim).map(({ node }) => node),
        copyAgeMs: (claim) => listCompleteCopies(claim)[0]?.ageMs,
        offlineCopies: ({ copies }) => copies.filter(({ isOnline }) => !isOnline).map(({ node }) => node),
        damagedCopies: ({ copies }) => copies.filter(({ damage }) => damage !== undefined).map(({ node }) => node),
      },
      "backupAgeMs",
      "loss",
    ),
  };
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
