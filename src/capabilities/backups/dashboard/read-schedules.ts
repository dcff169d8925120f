/** Reads the schedules, and the backups in their repositories, while a view is open. */
import { z } from "zod";
import { apiPath } from "#api/api-path.ts";
import type { KubeApi } from "#dashboard/link/kube-api.ts";
import { type Answer, useAnswer } from "#dashboard/parts/use-answer.tsx";
import { connection } from "#dashboard/store.ts";
import { backupListPath, backupListSchema, describeUnreadableSnapshots } from "../contract/backup-catalogue.ts";
import { type BackupSchedule, backupScheduleResource } from "../contract/backup-schedule.ts";
import type { ScheduleBackups } from "../contract/restore/choose-restore.ts";

const askEveryMs = 2_000;
/** The timeout is longer than the voter's own for a repository. */
const listMsMax = 30_000;

export interface ListedBackups extends ScheduleBackups {
  /** Why backups may be missing from the list. */
  readonly unreadable: string | undefined;
}

/** The schedules are read again at once whenever `key` changes. */
export function useSchedules(key: string): Answer<readonly BackupSchedule[]> {
  const read = async (api: KubeApi) => {
    const { body } = await api.request({ method: "GET", path: apiPath({ resource: "backupschedules" }) });
    return z.object({ items: z.array(backupScheduleResource.schema) }).parse(body).items;
  };
  return useAnswer(read, key, askEveryMs);
}

/** A board runs restic for each list, so it is read again only after a run, a change, or another attempt. */
export function useScheduleBackups(schedule: BackupSchedule, attempts = 0): Answer<ListedBackups> {
  const { metadata, status } = schedule;
  const read = async (api: KubeApi) => {
    const request = {
      method: "POST",
      path: backupListPath,
      body: { schedule: metadata.name },
      timeoutMs: listMsMax,
    } as const;
    const list = backupListSchema.parse((await api.request(request)).body);
    const { backups, authority } = list;
    return { schedule, backups, authority, unreadable: describeUnreadableSnapshots(list) };
  };
  const isLive = connection.value.type === "live";
  return useAnswer(
    read,
    JSON.stringify([metadata.uid, metadata.generation, status.lastBackup, status.request, isLive, attempts]),
  );
}
