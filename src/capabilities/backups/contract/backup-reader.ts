/** Tells the leader's volumes which backups their claims have. */

import type { ClaimName } from "#capabilities/volumes/contract/claim-groups.ts";
import type { DataInstance } from "#capabilities/volumes/contract/data-instances.ts";
import { parsePosition } from "#capabilities/volumes/contract/position.ts";
import type { BackupReader } from "#capabilities/volumes/contract/volume-additions.ts";
import { memoize } from "#lib/memoize.ts";
import { claimKeyOfFormerFolder } from "#migrations/contract/former-folders.ts";
import { type BackupSchedule, backupScheduleResource } from "./backup-schedule.ts";
import { pathKey } from "./path-key.ts";

export const backupReader: BackupReader<BackupSchedule> = {
  resource: backupScheduleResource,
  listInstances: listBackupInstances,
  hasOnlyFolder,
  selectUsedFields: ({ status }) => status.claims,
};

const indexClaims = memoize(
  ({ claims = [] }: BackupSchedule["status"]) =>
    new Map(claims.map((each) => [`${each.namespace}/${each.name}`, each])),
);

function hasOnlyFolder({ namespace, name }: ClaimName, schedules: readonly BackupSchedule[]): boolean {
  const key = `${namespace}/${name}`;
  if (schedules.some(({ status }) => indexClaims(status).get(key)?.backup !== undefined)) return false;
  return schedules.some(({ status }) =>
    status.hostPaths?.some((entry) => entry.time !== undefined && claimKeyOfFormerFolder(pathKey(entry)) === key),
  );
}

/** Lists each schedule's newest backup of the claim, if that has the data of this lineage. */
export function listBackupInstances(
  { namespace, name }: ClaimName,
  lineage: string | undefined,
  schedules: readonly BackupSchedule[],
): DataInstance[] {
  return schedules.flatMap(({ metadata, status }): DataInstance[] => {
    const entry = indexClaims(status).get(`${namespace}/${name}`);
    const position = parsePosition(entry?.position ?? "");
    if (entry?.backup === undefined || position === undefined || position.lineage !== lineage) return [];
    return [{ kind: "backup", board: undefined, isOnline: true, id: entry.backup, position, schedule: metadata.name }];
  });
}
