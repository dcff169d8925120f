/** Finds out whether a stolen board could open a schedule's repository, which then must not get the fleet's state. Pure. */
import type { Secret } from "#api/kinds/secret.ts";
import { BackupError } from "#capabilities/backups/contract/backup-jobs.ts";
import type { BackupSchedule } from "#capabilities/backups/contract/backup-schedule.ts";
import { exposedReason } from "#capabilities/backups/contract/backup-schedule.ts";
import type { ObjectCache } from "#client/object-cache.ts";
import { boardOfRecord, mayOpenAnyRepository, opensRepository, readTheftRecord } from "../contract/theft-record.ts";

/** Returns the cause and its remedy, or undefined if the repository may get the state. */
export function findRepositoryExposure(
  schedule: BackupSchedule,
  secrets: ObjectCache<Secret>,
): BackupError | undefined {
  const fleet = { secret: (namespace: string, name: string) => secrets.get(`${namespace}/${name}`) };
  for (const record of secrets.values()) {
    const board = boardOfRecord(record);
    if (board === undefined) continue;
    const exposures = readTheftRecord(record);
    const unknown = exposures.find(mayOpenAnyRepository);
    if (unknown !== undefined)
      return new BackupError(
        exposedReason,
        `the fleet's present state is not saved, because it is not known which repositories the stolen board ${board} could open: give each schedule that it may have used a new spec.repository and a new password, then run \`bramble boards dismiss ${board} ${unknown.id}\``,
      );
    const exposure = exposures.find((each) => opensRepository(each, schedule, fleet));
    if (exposure === undefined) continue;
    return new BackupError(
      exposedReason,
      `the fleet's present state is not saved, because the stolen board ${board} could open the repository: set both a new spec.repository and a new password in the Secret ${schedule.spec.secretName}, or accept the risk with \`bramble boards dismiss ${board} ${exposure.id}\``,
    );
  }
  return undefined;
}
