/** One schedule: its state, its times, the last backup of each claim and path, and its backups. */

import { useSignal } from "@preact/signals";
import { apiPath } from "#api/api-path.ts";
import { findCondition } from "#api/meta/condition.ts";
import { ActionButton, useIsAllowed } from "#dashboard/parts/actions.tsx";
import { ColumnHeads } from "#dashboard/parts/column-heads.tsx";
import { Ago, Badge } from "#dashboard/parts/figures.tsx";
import { LongName } from "#dashboard/parts/long-name.tsx";
import { Facts } from "#dashboard/parts/page.tsx";
import { formatLocalTime, localizeTimes } from "#dashboard/state/browser-times.ts";
import { formatBytes, startSentence } from "#dashboard/state/format-values.ts";
import { findBrowserZone } from "#dashboard/state/read-time-zone.ts";
import type { Tone } from "#dashboard/state/tone.ts";
import { now, session } from "#dashboard/store.ts";
import {
  type BackupSchedule,
  type BackupScheduleSpec,
  backedUpCondition,
  buildBackupNowPatch,
  formatRepositoryLocation,
  isBackupRequested,
  mostImportantCondition,
  partlySavedReason,
} from "../contract/backup-schedule.ts";
import { nextScheduledMs } from "../contract/next-scheduled.ts";
import { parseClaimKey, statusEntriesByKey } from "../contract/source-entries.ts";
import { administratorRight, backupsHref, restoreHref, schedulesRight } from "./backup-links.ts";
import { BackupList } from "./backup-list.tsx";

const firstShownMax = 12;

export interface ScheduleCardProps {
  readonly schedule: BackupSchedule;
  /** Called after a button has changed the schedule. */
  readonly onChange: () => void;
}

export function ScheduleCard({ schedule, onChange }: ScheduleCardProps) {
  const { metadata, spec, status } = schedule;
  const mayRestore = useIsAllowed(administratorRight) === true;
  const state = describeState(schedule, now.value);
  // A suspended schedule may never run, and serve only to restore from an existing repository.
  const mayHaveBackups = (status.lastBackup ?? status.repository) !== undefined || spec.suspend === true;
  const id = `schedule-${metadata.name}`;
  const lastMs = status.lastBackupTime === undefined ? undefined : Date.parse(status.lastBackupTime);
  return (
    <section class="card stack" aria-labelledby={id}>
      <div class="card-head">
        <h2 id={id}>{metadata.name}</h2>
        <ScheduleActions schedule={schedule} onChange={onChange} />
      </div>
      <p class="badges" role="status">
        <Badge tone={state.tone}>{state.word}</Badge>
        <span class="backups-state">{startSentence(state.text)}</span>
      </p>
      <Facts
        facts={[
          ["Last backup", <Ago key="last" atMs={lastMs} />],
          ["Next backup", describeNextRun(spec, now.value)],
          ["Stored in", formatRepositoryLocation(spec)],
          ["Kept", describeRetention(spec)],
        ]}
      />
      <SavedSources schedule={schedule} mayRestore={mayRestore} />
      {mayRestore && mayHaveBackups && <BackupList schedule={schedule} />}
    </section>
  );
}

function ScheduleActions({ schedule, onChange }: ScheduleCardProps) {
  const { name, uid } = schedule.metadata;
  const mayChange = useIsAllowed(administratorRight) === true;
  const path = apiPath({ resource: "backupschedules", name });
  const backUp = async () => {
    // A second request, as from a double click, would only repeat the backup.
    if (!isBackupRequested(schedule)) await session.value?.api.mergePatch(path, buildBackupNowPatch(Date.now()));
    onChange();
  };
  const remove = async () => {
    await session.value?.api.request({ method: "DELETE", path, body: { preconditions: { uid } } });
    onChange();
  };
  const text = `No more backups are made. The existing backups stay in the repository, and their password stays in the Secret ${schedule.spec.secretName}. To restore from them, set up a schedule with the same place and password, and choose “Only on request”, because each run removes old backups.`;
  return (
    <div class="actions">
      <ActionButton
        label="Back up now"
        action={schedulesRight("patch")}
        run={backUp}
        done="The backup is requested. It goes on if you close this page."
      />
      {mayChange && (
        <a class="button" href={backupsHref("change", name)}>
          Change
        </a>
      )}
      <ActionButton
        label="Delete"
        action={schedulesRight("delete")}
        run={remove}
        done={`The schedule ${name} is deleted.`}
        confirm={{ title: `Delete the schedule ${name}?`, text }}
        isDestructive
      />
    </div>
  );
}

function describeState(
  schedule: BackupSchedule,
  nowMs: number,
): { readonly tone: Tone; readonly word: string; readonly text: string } {
  const { running, staleTime } = schedule.status;
  const condition = mostImportantCondition(schedule);
  const text = localizeTimes(condition?.message ?? "");
  if (running !== undefined) return { tone: "busy", word: "Running", text: running };
  if (isBackupRequested(schedule)) return { tone: "busy", word: "Requested", text: "the backup begins shortly" };
  if (condition?.status === "False") return { tone: "bad", word: "Failed", text };
  if (Date.parse(staleTime ?? "") <= nowMs) return { tone: "bad", word: "Overdue", text: "the last backup is too old" };
  if (condition === undefined) return { tone: "quiet", word: "New", text: "no backup has been made yet" };
  const isPartial = findCondition(schedule.status.conditions, backedUpCondition)?.reason === partlySavedReason;
  return isPartial ? { tone: "warning", word: "Partly saved", text } : { tone: "good", word: "Saved", text };
}

function describeNextRun(spec: BackupScheduleSpec, nowMs: number): string {
  const { timeZone = "UTC" } = spec;
  if (spec.suspend === true) return "only on request";
  const nextMs = findBrowserZone(timeZone) ? nextScheduledMs(spec, nowMs) : undefined;
  return nextMs === undefined ? `${spec.schedule} (${timeZone})` : formatLocalTime(nextMs);
}

function describeRetention({ keep }: BackupScheduleSpec): string {
  const rules = (["daily", "weekly", "monthly"] as const).flatMap((rule) =>
    keep[rule] ? `${keep[rule]} ${rule}` : [],
  );
  return [`the last ${keep.last}`, ...rules].join(", ");
}

function SavedSources({ schedule, mayRestore }: { readonly schedule: BackupSchedule; readonly mayRestore: boolean }) {
  const { name } = schedule.metadata;
  const showsAll = useSignal(false);
  const all = Array.from(statusEntriesByKey(schedule.status));
  if (all.length === 0) return null;
  const isCut = all.length > firstShownMax && !showsAll.value;
  const unsavedFirst = all.toSorted(([, one], [, other]) => Number(!one.message) - Number(!other.message));
  const entries = isCut ? unsavedFirst.slice(0, firstShownMax) : all;
  const table = (
    <table class="rows backups" aria-label={`Data that ${name} saves`}>
      <ColumnHeads columns={["Claim or folder", "Last backup", "Size", ...(mayRestore ? ["Action"] : [])]} />
      <tbody>
        {entries.map(([key, { time, bytes, message }]) => (
          <tr key={key}>
            <td class="cell-name">
              <LongName name={key} />
              {message !== undefined && <span class="reason">Not in the last backup: {message}</span>}
            </td>
            <td data-label="Last backup">
              <Ago atMs={time === undefined ? undefined : Date.parse(time)} />
            </td>
            <td data-label="Size">{bytes === undefined ? <span class="nothing">–</span> : formatBytes(bytes)}</td>
            {mayRestore && (
              <td>
                {time !== undefined && parseClaimKey(key) !== undefined && (
                  <a class="button small" href={restoreHref({ key, schedule: name })} aria-label={`Restore ${key}`}>
                    Restore
                  </a>
                )}
              </td>
            )}
          </tr>
        ))}
      </tbody>
    </table>
  );
  return (
    <>
      {table}
      {isCut && (
        <div class="actions">
          <button type="button" class="button" onClick={() => (showsAll.value = true)}>
            Show all {all.length} claims and folders
          </button>
        </div>
      )}
    </>
  );
}
