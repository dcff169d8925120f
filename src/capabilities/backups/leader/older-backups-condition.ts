/** Keeps a schedule's question about another fleet's backups open until a person has answered it. Pure. */

import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import { withCondition } from "#api/meta/condition.ts";
import { restoredAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { type BackupSchedule, olderBackupsCondition, releasedBackupsAnnotation } from "../contract/backup-schedule.ts";
import { formatFleetRestoreCommand } from "../contract/older-backups.ts";
import { pathRestoreReport } from "../contract/path-restore.ts";
import { statusEntriesByKey, toStatusLists } from "../contract/source-entries.ts";

const keysNamedMax = 4;

/** A restore of the claim or path is an answer, and so is the release of the backup. */
export function withOlderBackupsCondition(
  schedule: BackupSchedule,
  findClaim: (key: string) => PersistentVolumeClaim | undefined,
  now: string,
): BackupSchedule["status"] {
  const { metadata, spec, status } = schedule;
  const entries = new Map(statusEntriesByKey(status));
  const asked = Array.from(entries).filter(([, { olderBackup }]) => olderBackup !== undefined);
  const others = status.conditions?.filter(({ type }) => type !== olderBackupsCondition);
  if (asked.length === 0 && others?.length === status.conditions?.length) return status;
  const released = metadata.annotations?.[releasedBackupsAnnotation]?.split(",") ?? [];
  const isRestored = (key: string) =>
    findClaim(key)?.metadata.annotations?.[restoredAnnotation] !== undefined ||
    pathRestoreReport.read(schedule).value?.restored?.includes(key) === true;
  const open = new Map<string, string>();
  for (const [key, { olderBackup = "", ...answered }] of asked) {
    if (released.includes(olderBackup) || isRestored(key)) entries.set(key, answered);
    else open.set(key, olderBackup);
  }
  const [backup] = open.values();
  const lists = toStatusLists(entries);
  if (backup === undefined) return { ...status, ...lists, conditions: others };
  const keys = Array.from(open.keys()).filter((key) => open.get(key) === backup);
  const more = keys.length > keysNamedMax ? ` and ${keys.length - keysNamedMax} more` : "";
  const message = [
    `${keys.slice(0, keysNamedMax).join(", ")}${more} began anew in this fleet, but the backup ${backup} of another fleet has older data of the same name`,
    `To get that whole fleet back, run on its new board: \`${formatFleetRestoreCommand(spec.repository, backup)}\``,
    `For one application's data: \`bramble backup restore app/NAME --schedule ${metadata.name} --backup ${backup}\``,
    `To go on without it: \`bramble backup release ${backup} --schedule ${metadata.name}\``,
  ].join(". ");
  const condition = { type: olderBackupsCondition, status: "True", reason: "OtherFleet", message } as const;
  return { ...status, ...lists, conditions: withCondition(status.conditions, condition, now) };
}
