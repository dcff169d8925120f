/** The additions of this capability to the API server. */

import { isClaim } from "#api/kinds/kind-guards.ts";
import { isOfKind } from "#api/resource.ts";
import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { restoredAnnotation, restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { backupListPath, backupObjectsPath } from "../contract/backup-catalogue.ts";
import { backupScheduleResource } from "../contract/backup-schedule.ts";
import { restorePathsAnnotation } from "../contract/path-restore.ts";
import { readRestoreRequest } from "../contract/restoring.ts";
import { backupShareRoutes } from "./backup-share.ts";
import { guardBackupsSince } from "./guard-backups-since.ts";

export const backupsApiPlugin: ApiPlugin = {
  admission: { authorize: [guardBackupsSince] },
  fleetReports: [restoredAnnotation, restoreFailureAnnotation],
  features: [
    {
      name: "backups on a schedule",
      needs: "BackupSchedules",
      onOlderBoards: "their claims are not saved",
      kinds: [backupScheduleResource],
    },
    {
      name: "backups of hostPaths",
      needs: "PathBackups",
      onOlderBoards: "their paths are neither saved nor restored",
      isUsedBy: (object) =>
        isOfKind(backupScheduleResource, object) &&
        ((object.spec.hostPaths?.length ?? 0) > 0 ||
          object.metadata.annotations?.[restorePathsAnnotation] !== undefined),
    },
    {
      name: "restores into another claim",
      needs: "RestoresIntoOtherClaims",
      isUsedBy: (object) => isClaim(object) && readRestoreRequest(object)?.source !== undefined,
    },
  ],
  shareRoutes: backupShareRoutes,
  operations: {
    [backupListPath]: async (sources, body) => (await import("./read-backups.ts")).listBackups(sources, body),
    [backupObjectsPath]: async (sources, body) => (await import("./read-backups.ts")).readBackupObjects(sources, body),
  },
};
