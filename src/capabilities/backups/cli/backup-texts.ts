/** The output of `bramble backup`. */

import { formatTime } from "#api/meta/time.ts";
import { holdAnnotation } from "#api/volume-names.ts";
import { type Answer, listFacts, toIsoTime } from "#cli/answer.ts";
import { textTable } from "#cli/output.ts";
import { rekeyedBoardsNotice, restoredKeysNotice } from "#cli/snapshot-commands.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { byteText } from "#lib/byte-text.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { Backup } from "../contract/backup-catalogue.ts";
import { summarizeSavedClaims } from "../contract/board-summary.ts";
import { newerBackupRemedy } from "../contract/restore/newer-backup.ts";
import { formatPathRestoreCommand } from "../contract/saved-paths.ts";
import type { CompletedFleetRestore, FleetFromBackup, FleetReplacement, FolderOutcome } from "./backup-actions.ts";

const claimsNamedMax = 4;

/** `own` is the authority of the fleet that has been asked, if any. Fleets are marked, because they may share a name. */
export function describeBackups(backups: readonly Backup[], own?: string): Answer {
  const dated = backups.map((each) => ({
    ...each,
    time: toIsoTime(each.timeMs),
    stateTime: toIsoTime(each.stateTimeMs),
  }));
  return {
    text: formatBackupTable(backups, own),
    items: listFacts(dated, "id", "time", "stateTime", "fleet", "authority", "schedule", {
      bytes: ({ claims }) => claims.reduce((sum, { bytes }) => sum + bytes, 0),
      claims: ({ claims }) => claims.map(({ claim }) => claim),
    }),
    json: dated,
  };
}

function formatBackupTable(backups: readonly Backup[], own?: string): string {
  if (backups.length === 0) return "There are no backups yet.\n";
  const hasSeveralFleets = backups.some(({ authority }) => authority !== (own ?? backups[0]?.authority));
  const markOf = (authority: string) => {
    if (!hasSeveralFleets) return "";
    return authority === own
      ? " (this fleet)"
      : ` (${own === undefined ? "" : "another fleet, "}${authority.slice(0, 4)})`;
  };
  const rows = backups.map(({ id, timeMs, stateTimeMs, fleet, authority, schedule, claims }) => {
    const all = summarizeSavedClaims(claims);
    const names = all.slice(0, claimsNamedMax);
    const more = all.length > claimsNamedMax ? ` and ${all.length - claimsNamedMax} more` : "";
    const size = byteText(claims.reduce((sum, { bytes }) => sum + bytes, 0));
    const time = formatTime(timeMs) + (stateTimeMs === undefined ? "" : ` (state of ${formatTime(stateTimeMs)})`);
    return [id, time, fleet + markOf(authority), schedule, size, `${names.join(", ") || "<none>"}${more}`].map((cell) =>
      toOneLine(cell),
    );
  });
  return textTable([["BACKUP", "TIME", "FLEET", "SCHEDULE", "DATA", "CLAIMS"], ...rows]);
}

export function describeReplacement({ fleet, node, backup, newName, folders }: FleetReplacement): string {
  const names = formatBoardNames(summarizeSavedClaims(backup.claims)) || "no data";
  const lines = [
    `The backup ${backup.id} of ${formatTime(backup.timeMs)} has the fleet ${backup.fleet}, with ${names}.`,
    `It takes the place of the other fleet that this board has now, ${fleet}:`,
    "  - that fleet's pods are stopped, and its applications, Secrets and keys go into a folder of their own;",
    "  - the data of its claims stays on this board, where `bramble volume strays` lists it;",
    ...folders.map(({ path }) => `  - ${path} gets its saved data, and what it has now is renamed;`),
    newName === node
      ? `  - this board keeps the name ${node}.`
      : `  - this board gets the name ${newName} in the fleet; with --name ${node} it would keep its own.`,
  ];
  return lines.map((line) => `${line}\n`).join("");
}

interface RestoreCircumstances {
  readonly isCordoned: boolean;
  readonly hasKeptBoards: boolean;
  readonly startLine: string;
}

export function describeRestoredFleet(
  restored: CompletedFleetRestore,
  { isCordoned, hasKeptBoards, startLine }: RestoreCircumstances,
): string {
  const { fleet, backup, node, address, kubeconfig, claims, copied, byHand, paths, heirOf, aside } = restored;
  const lostBoards = restored.lostBoards.filter((name) => name !== heirOf || name !== node);
  const labels = Object.entries(restored.labels).map(([key, value]) => `${key}=${value}`);
  const rows = claims
    .filter(({ board }) => board === undefined)
    .map(({ claim, timeMs }) => [
      `  ${claim}`,
      timeMs === undefined
        ? `in no backup; to use it empty, remove its annotation ${holdAnnotation}`
        : `data of ${formatTime(timeMs)}`,
    ]);
  const pathCommands = paths.map((path) => `  ${formatPathRestoreCommand(path, "--backup", path.backup)}\n`);
  const lines = [
    `The fleet ${fleet} is restored from the backup ${backup.id} of ${formatTime(backup.timeMs)}; ${node} at ${address} is its only voter.\n`,
    lostBoards.length > 0 &&
      `These boards count as lost, and new ones may take their names: ${lostBoards.join(", ")}.\n`,
    labels.length > 0 && `${node} has the labels of the lost board: ${labels.join(", ")}.\n`,
    heirOf !== undefined &&
      heirOf !== node &&
      `Selectors, devices and values that name the board ${heirOf} do not apply to ${node}: change them.\n`,
    ...restored.folders.map((folder) => describeFolder(folder, node)),
    restored.isSearching &&
      "For about a minute after the start, no pod with a claim starts, while boards return. A claim goes on with newer data that one of them has: switch surviving boards on first.\n",
    rows.length > 0 &&
      `Without newer data, each claim gets its backup on the board of its first pod, which waits for it:\n${textTable(rows)}`,
    ...describeOwnClaims(restored),
    ...restored.newerBackups.map((warning) => `Warning: ${warning}. ${newerBackupRemedy}.\n`),
    copied.length > 0 &&
      `These claims have a copy on a board that is kept. If it is newer than the backup, they wait for \`bramble volume promote\`: ${copied.join(", ")}.\n`,
    byHand.length > 0 &&
      `Volumes that were created by hand are not restored automatically. Restore their data first: ${byHand.join(", ")}.\n`,
    paths.length > 0 &&
      `Pods wait for the paths of lost boards until you restore them. Add --to BOARD if the new board has another name:\n${pathCommands.join("")}`,
    restored.isBeforeRekey
      ? `Warning: the fleet was rekeyed after this state was saved, so ${rekeyedBoardsNotice}`
      : hasKeptBoards && `If the fleet was rekeyed after this backup, ${rekeyedBoardsNotice}`,
    ...listTheftWarnings(restored),
    isCordoned && `When the other boards have joined, run \`bramble uncordon ${node}\`.\n`,
    aside !== undefined &&
      `The replaced fleet's keys and state are in ${aside}, and its claims' data is in \`bramble volume strays\`. Remove both when you no longer need them.\n`,
    "No backup has images: build or load again those that came from no registry.\n",
    `Its administrator's kubeconfig is ${kubeconfig}. Your laptop needs a new one; run this there:\n\n    ssh USER@${address} sudo bramble kubeconfig > ~/.kube/bramble-${fleet}.yaml\n\n`,
    restored.isStarted
      ? "The fleet runs. `bramble status` shows its applications as they return.\n"
      : `Start it with:\n\n    ${startLine}\n`,
  ];
  return lines.filter((line) => line !== false).join("");
}

function describeOwnClaims({ claims, heirOf, node }: FleetFromBackup): (string | false)[] {
  const own = claims.filter(({ board }) => board !== undefined);
  const boards = [...new Set(own.flatMap(({ board }) => board ?? []))].sort();
  const [oldestMs] = own.flatMap(({ timeMs }) => timeMs ?? []).sort((one, other) => one - other);
  const unsaved = own.filter(({ timeMs }) => timeMs === undefined);
  return [
    boards.length > 0 &&
      `The own claims of ${formatBoardNames(boards)} each wait for a board of that name, and then get its last backup${oldestMs === undefined ? "" : `, the oldest of which is of ${formatTime(oldestMs)}`}. A board with a new name begins with empty claims.\n`,
    unsaved.length > 0 &&
      `Warning: no backup has ${formatBoardNames(unsaved.map(({ claim }) => claim))}. To use such a claim empty, remove its annotation ${holdAnnotation}.\n`,
    heirOf !== undefined &&
      heirOf !== node &&
      boards.includes(heirOf) &&
      `Warning: ${node} does not get the own claims of ${heirOf}, so its services begin without that data. To get it, join a board called ${heirOf}, or restore the fleet with --name ${heirOf}.\n`,
  ];
}

function describeFolder(folder: FolderOutcome, node: string): string {
  const { path, board, backup, obstacle, aside } = folder;
  if (obstacle === undefined)
    return `The folder ${path} is restored${aside === undefined ? "" : `; what it had before is in ${aside}`}.\n`;
  const command = formatPathRestoreCommand(folder, "--backup", backup, ...(board === node ? [] : ["--to", node]));
  return `Warning: the folder ${path} is not restored: ${obstacle}. To restore it:\n  ${command}\n`;
}

function listTheftWarnings({ backup: { stateTimeMs }, theft }: FleetFromBackup): (string | false)[] {
  // A repository shows no theft if its schedule was suspended or moved before the next run.
  if (theft === undefined) return [restoredKeysNotice];
  const { original, missingClaims } = theft;
  const otherChoice =
    original === undefined
      ? ""
      : ` To get objects and data of the same time, restore again into an empty folder with --backup ${original}.`;
  return [
    "Warning: a board was stolen after the fleet's objects were saved, so the thief may know the restored keys and Secrets. Run `bramble rekey`, and replace the Secrets.\n",
    stateTimeMs !== undefined &&
      `Because of the theft, this backup repeats the state of ${formatTime(stateTimeMs)}: Deployments, Secrets and all other objects are from that time, but the claims' data is newer.${otherChoice}\n`,
    missingClaims.length > 0 &&
      `These claims were created later, so the repository has only their data: ${missingClaims.join(", ")}. Create each claim, then run \`bramble backup restore claim\` for it.\n`,
    "The fleet's BackupSchedules are suspended. Restore all claims first; then give each schedule a new repository and password, and remove `suspend`.\n",
  ];
}
