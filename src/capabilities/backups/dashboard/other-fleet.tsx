/** Tells a fleet that was set up anew of the backups of the lost one, and offers both ways to get its data back. */
import { findCondition } from "#api/meta/condition.ts";
import { Command } from "#dashboard/parts/command.tsx";
import { formatLocalTime } from "#dashboard/state/browser-times.ts";
import { type Backup, findGroupInBackup } from "../contract/backup-catalogue.ts";
import { olderBackupsCondition } from "../contract/backup-schedule.ts";
import { formatFleetRestoreCommand } from "../contract/older-backups.ts";
import type { ScheduleBackups } from "../contract/restore/choose-restore.ts";
import { parseClaimKey, statusEntriesByKey } from "../contract/source-entries.ts";
import { restoreHref } from "./backup-links.ts";

export function OtherFleet({ source }: { readonly source: ScheduleBackups }) {
  const { metadata, spec, status } = source.schedule;
  const backup = findLostFleetBackup(source);
  if (backup === undefined) return null;
  const isAsked = findCondition(status.conditions, olderBackupsCondition) !== undefined;
  const groups = Map.groupBy(
    backup.claims.map(({ claim }) => claim).filter((key) => parseClaimKey(key) !== undefined),
    (key) => findGroupInBackup(backup, key).join(", "),
  );
  return (
    <section class={`notice stack tone-${isAsked ? "warning" : "quiet"}`} aria-label="Backups of another fleet">
      <p>
        This repository has backups of another fleet, {backup.fleet}, up to {formatLocalTime(backup.timeMs)}.
        {isAsked && " Data of the same name has begun anew in this fleet."} To get that whole fleet back in place of
        this one, run this on the board, with the file of the repository's password:
      </p>
      <Command text={formatFleetRestoreCommand(spec.repository, backup.id)} />
      {groups.size > 0 && <p>Or deploy an application here, and restore only its data:</p>}
      {Array.from(groups, ([names, [key = ""]]) => (
        <p key={key}>
          <a
            class="button small"
            href={restoreHref({ key, schedule: metadata.name, backup: backup.id })}
            aria-label={`Restore ${names}`}
          >
            Restore
          </a>{" "}
          {names}
        </p>
      ))}
    </section>
  );
}

/** A restored fleet is older than the stand-in that it has replaced, and so hears nothing of that. */
function findLostFleetBackup({ schedule, backups, authority }: ScheduleBackups): Backup | undefined {
  const asked = Array.from(statusEntriesByKey(schedule.status).values(), ({ olderBackup }) => olderBackup);
  const createdMs = Date.parse(schedule.metadata.creationTimestamp ?? "");
  const newest = backups.find((backup) => backup.authority !== authority);
  return backups.find(({ id }) => asked.includes(id)) ?? (newest && newest.timeMs < createdMs ? newest : undefined);
}
