/** Lists the backups of all schedules. A repository that cannot be read hides only its own. */
import { list, type RequestSession } from "#api/typed-requests.ts";
import {
  type Backup,
  backupListPath,
  backupListSchema,
  describeUnreadableSnapshots,
} from "#capabilities/backups/contract/backup-catalogue.ts";
import { backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { messageOf } from "#lib/errors.ts";

export interface FleetBackups {
  /** This fleet's own backups, the newest first, each with the schedule that can read it. */
  readonly backups: readonly { readonly backup: Backup; readonly schedule: string }[];
  /** Why backups may be missing from the list. */
  readonly problems: readonly string[];
}

export async function readFleetBackups(session: RequestSession): Promise<FleetBackups> {
  const backups: FleetBackups["backups"][number][] = [];
  const problems: string[] = [];
  for (const { metadata } of await list(session, backupScheduleResource)) {
    const schedule = metadata.name;
    try {
      const listed = backupListSchema.parse(
        await session.request({ method: "POST", path: backupListPath, body: { schedule } }),
      );
      const own = listed.backups.filter(({ authority }) => authority === listed.authority);
      backups.push(...own.map((backup) => ({ backup, schedule })));
      problems.push(...[describeUnreadableSnapshots(listed) ?? []].flat());
    } catch (thrown) {
      problems.push(`the backups of the schedule ${schedule} cannot be read (${messageOf(thrown)})`);
    }
  }
  const orderOf = ({ backup }: (typeof backups)[number]) => backup.orderMs ?? backup.timeMs;
  return { backups: backups.sort((one, other) => orderOf(other) - orderOf(one)), problems };
}
