/** The additions of this capability to the API server. */

import type { ApiPlugin } from "#apiserver/api-plugin.ts";
import { restoredAnnotation, restoreFailureAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { backupListPath, backupObjectsPath } from "../contract/backup-catalogue.ts";
import { backupShareRoutes } from "./backup-share.ts";
import { guardBackupsSince } from "./guard-backups-since.ts";

export const backupsApiPlugin: ApiPlugin = {
  admission: { authorize: [guardBackupsSince] },
  fleetReports: [restoredAnnotation, restoreFailureAnnotation],
  shareRoutes: backupShareRoutes,
  operations: {
    [backupListPath]: async (sources, body) => (await import("./read-backups.ts")).listBackups(sources, body),
    [backupObjectsPath]: async (sources, body) => (await import("./read-backups.ts")).readBackupObjects(sources, body),
  },
};
