/** The backups in a schedule's repository, newest first. */

import { useSignal } from "@preact/signals";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Answered } from "#dashboard/parts/use-answer.tsx";
import { formatLocalTime } from "#dashboard/state/browser-times.ts";
import { formatBytes, formatCount } from "#dashboard/state/format-values.ts";
import { formatBoardNames } from "#lib/board-names.ts";
import { compareNames } from "#lib/by-name.ts";
import type { Backup } from "../contract/backup-catalogue.ts";
import type { BackupSchedule } from "../contract/backup-schedule.ts";
import { parseClaimKey } from "../contract/source-entries.ts";
import { restoreHref } from "./backup-links.ts";
import { OtherFleet } from "./other-fleet.tsx";
import { useScheduleBackups } from "./read-schedules.ts";

const firstShownMax = 10;

export function BackupList({ schedule }: { readonly schedule: BackupSchedule }) {
  const { name } = schedule.metadata;
  const attempts = useSignal(0);
  const showsAll = useSignal(false);
  const answer = useScheduleBackups(schedule, attempts.value);
  const { backups = [], authority, unreadable } = answer.value ?? {};
  const shown = showsAll.value ? backups : backups.slice(0, firstShownMax);
  const table = (
    <table class="rows backups" aria-label={`Backups of ${name}`}>
      <ColumnHeads columns={["Backup", "Contains", "Size", "Action"]} />
      <tbody>
        {shown.map((backup) => (
          <BackupRow key={backup.id} backup={backup} schedule={name} isForeign={backup.authority !== authority} />
        ))}
      </tbody>
    </table>
  );
  return (
    <>
      {answer.value !== undefined && <OtherFleet source={{ ...answer.value, schedule }} />}
      <h3 class="backups-heading">Backups in the repository</h3>
      {unreadable !== undefined && <p class="notice tone-warning">Backups may be missing, because {unreadable}</p>}
      <Answered answer={answer}>
        {() => (backups.length === 0 ? <p class="quiet">There are no backups yet.</p> : table)}
      </Answered>
      {(answer.trouble !== undefined || shown.length < backups.length) && (
        <div class="actions">
          {answer.trouble === undefined ? (
            <button type="button" class="button" onClick={() => (showsAll.value = true)}>
              Show all {backups.length} backups
            </button>
          ) : (
            <button type="button" class="button" onClick={() => (attempts.value += 1)}>
              Read the backups again
            </button>
          )}
        </div>
      )}
    </>
  );
}

interface BackupRowProps {
  readonly backup: Backup;
  readonly schedule: string;
  readonly isForeign: boolean;
}

function BackupRow({ backup, schedule, isForeign }: BackupRowProps) {
  const claimCount = backup.claims.filter(({ claim }) => parseClaimKey(claim) !== undefined).length;
  const pathCount = backup.claims.length - claimCount;
  const boards = [...new Set(backup.claims.flatMap(({ board }) => board ?? []))].sort(compareNames);
  return (
    <tr>
      <td class="cell-name">
        {formatLocalTime(backup.timeMs)}
        <span class="reason">
          {backup.id}
          {isForeign && `, of another fleet (${backup.fleet})`}
          {backup.schedule !== schedule && `, by the schedule ${backup.schedule}`}
        </span>
      </td>
      <td data-label="Contains">
        the fleet, {formatCount(claimCount, "claim")}
        {pathCount > 0 && `, ${formatCount(pathCount, "folder")}`}
        {boards.length > 0 && <span class="reason">with the own data of {formatBoardNames(boards, 3)}</span>}
      </td>
      <td data-label="Size">{formatBytes(backup.claims.reduce((sum, { bytes }) => sum + bytes, 0))}</td>
      <td>
        {claimCount > 0 && (
          <a
            class="button small"
            href={restoreHref({ schedule, backup: backup.id })}
            aria-label={`Restore from ${backup.id}`}
          >
            Restore
          </a>
        )}
      </td>
    </tr>
  );
}
