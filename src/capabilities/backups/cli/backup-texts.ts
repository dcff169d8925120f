/** The output of `bramble backup`. */

import { formatTime } from "../../../api/meta/time.ts";
import { copyingAnnotation } from "../../../api/volume-names.ts";
import { textTable } from "../../../cli/output.ts";
import { byteText } from "../../../lib/byte-text.ts";
import { oneLine } from "../../../lib/one-line.ts";
import type { Backup } from "../contract/backup-catalogue.ts";
import { parsePathKey } from "../contract/host-paths.ts";
import type { FleetFromBackup } from "./backup-actions.ts";

const claimsNamedMax = 4;

export function formatBackupTable(backups: readonly Backup[]): string {
  if (backups.length === 0) return "The repository has no backups yet.\n";
  const rows = backups.map(({ id, timeMs, fleet, schedule, claims }) => {
    const names = claims.slice(0, claimsNamedMax).map(({ claim }) => claim);
    const more = claims.length > claimsNamedMax ? ` and ${claims.length - claimsNamedMax} more` : "";
    const size = byteText(claims.reduce((sum, { bytes }) => sum + bytes, 0));
    return [id, formatTime(timeMs), fleet, schedule, size, `${names.join(", ") || "<none>"}${more}`].map((cell) =>
      oneLine(cell),
    );
  });
  return textTable([["BACKUP", "TIME", "FLEET", "SCHEDULE", "DATA", "CLAIMS"], ...rows]);
}

export function describeRestoredFleet(
  restored: FleetFromBackup,
  { isCordoned, startLine }: { readonly isCordoned: boolean; readonly startLine: string },
): string {
  const { fleet, backup, node, address, kubeconfig, lostBoards, claims, copied, byHand } = restored;
  const rows = claims.map(({ claim, timeMs }) => [
    `  ${claim}`,
    timeMs === undefined
      ? `in no backup; to use it empty, remove its annotation ${copyingAnnotation}`
      : `data of ${formatTime(timeMs)}`,
  ]);
  const paths = backup.claims
    .map(({ claim }) => claim)
    .filter((key) => lostBoards.includes(parsePathKey(key)?.board ?? ""));
  const lines = [
    `The fleet ${fleet} is restored from the backup ${backup.id} of ${formatTime(backup.timeMs)}; ${node} at ${address} is its only voter.\n`,
    lostBoards.length > 0 &&
      `These boards count as lost, and new ones may take their names: ${lostBoards.join(", ")}.\n`,
    rows.length > 0 &&
      `Each claim gets its data on the board of its first pod, which waits for it:\n${textTable(rows)}`,
    copied.length > 0 &&
      `These claims have a copy on a board that is kept, for \`bramble volume promote\`: ${copied.join(", ")}.\n`,
    byHand.length > 0 &&
      `Volumes that were created by hand are not restored automatically. Restore their data first: ${byHand.join(", ")}.\n`,
    paths.length > 0 &&
      `These paths of lost boards stay empty until you run \`bramble backup restore path PATH --board BOARD\`: ${paths.join(", ")}.\n`,
    isCordoned && `When the other boards have joined, run \`bramble uncordon ${node}\`.\n`,
    `Its administrator's kubeconfig is ${kubeconfig}.\nStart it with:\n\n    ${startLine}\n`,
  ];
  return lines.filter((line) => line !== false).join("");
}
