/** The API routes that let a namespace's user list backups and restore that namespace's claims. */
import { namespaceResource } from "#api/kinds/namespace.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { collectionPath } from "#api/resource-path.ts";
import type { OperationSources, ShareRoute } from "#apiserver/api-plugin.ts";
import { outsideShareError } from "#apiserver/operations/namespace-share.ts";
import { ApiClient } from "#client/api-client.ts";
import {
  type Backup,
  backupListPath,
  backupObjectsPath,
  backupObjectsRequestSchema,
} from "../contract/backup-catalogue.ts";
import { type BackupSchedule, backupScheduleResource } from "../contract/backup-schedule.ts";
import { isOlderThanNamespace, mayUseForeignBackup } from "../contract/backups-since.ts";

const schedulesPath = collectionPath(backupScheduleResource, undefined);

export const backupShareRoutes: readonly ShareRoute[] = [
  {
    method: "GET",
    path: schedulesPath,
    async answer({ api }, { namespace }) {
      const { items } = await new ApiClient(api).list(backupScheduleResource);
      return { metadata: {}, items: items.map((schedule) => redactSchedule(schedule, namespace)) };
    },
  },
  {
    method: "GET",
    path: schedulesPath,
    isNamed: true,
    answer: async ({ api }, { namespace, name }) =>
      redactSchedule(await new ApiClient(api).get(backupScheduleResource, { name }), namespace),
  },
  {
    method: "POST",
    path: backupListPath,
    answer: (sources, { namespace, body }) => listOwnBackups(sources, namespace, body),
  },
  {
    method: "POST",
    path: backupObjectsPath,
    async answer(sources, { namespace, body }) {
      const request = backupObjectsRequestSchema.safeParse(body).data;
      if (request?.namespace !== namespace) throw outsideShareError();
      const { backups } = await listOwnBackups(sources, namespace, request);
      if (!backups.some(({ id }) => id === request.backup)) throw outsideShareError();
      const { items } = await (await import("./read-backups.ts")).readBackupObjects(sources, request);
      // Return only claims: other objects, such as Secrets, need separate permissions.
      return { metadata: {}, items: items.filter(({ kind }) => kind === persistentVolumeClaimResource.kind) };
    },
  },
];

/** Reduces a schedule to its name and the namespace's claims. Hides the repository's address. */
function redactSchedule({ apiVersion, kind, metadata: { name }, status }: BackupSchedule, namespace: string) {
  const claims = status.claims?.filter((claim) => claim.namespace === namespace);
  return { apiVersion, kind, metadata: { name }, spec: { repository: "-", secretName: "-" }, status: { claims } };
}

async function listOwnBackups(sources: OperationSources, namespace: string, body: unknown) {
  const { metadata } = await new ApiClient(sources.api).get(namespaceResource, { name: namespace });
  const list = await (await import("./read-backups.ts")).listBackups(sources, body);
  const isOwn = (key: string) => key.startsWith(`${namespace}/`);
  const reduceBackup = (backup: Backup): Backup => ({
    ...backup,
    claims: backup.claims.filter(({ claim }) => isOwn(claim)),
    groups: backup.groups?.map((group) => group.filter(isOwn)).filter((group) => group.length > 0),
    apart: backup.apart?.filter(isOwn),
    missed: undefined,
    misdated: backup.misdated?.filter((uid) => uid === metadata.uid),
  });
  // Hides backups of other fleets that use this repository, except those that a restore has allowed.
  const isOpen = (backup: Backup) =>
    !isOlderThanNamespace(metadata, backup) &&
    (backup.authority === list.authority || mayUseForeignBackup(metadata, backup));
  return { ...list, backups: list.backups.filter(isOpen).map(reduceBackup) };
}
