/** Only users who may read all backups can give a namespace access to earlier ones, or to another fleet's. */
import { ApiError } from "#api/api-error.ts";
import { isNamespace } from "#api/kinds/kind-guards.ts";
import { forKind } from "#apiserver/admission/admission.ts";
import { backupObjectsPath } from "../contract/backup-catalogue.ts";
import { backupsOfFleetAnnotation, backupsSinceAnnotation } from "../contract/backups-since.ts";

const guarded = [
  { key: backupsSinceAnnotation, owner: "a deleted namespace" },
  { key: backupsOfFleetAnnotation, owner: "another fleet" },
];

export const guardBackupsSince = forKind(isNamespace, async ({ access }, request, { metadata }) => {
  const changed = guarded.find(({ key }) => {
    const value = metadata.annotations?.[key];
    return value !== undefined && value !== request.oldObject?.metadata.annotations?.[key];
  });
  if (changed === undefined) return;
  const right = { type: "path", verb: "post", path: backupObjectsPath } as const;
  if ((await access.authorizer.authorize(request.identity, right)).type === "allowed") return;
  const why = `the annotation ${changed.key} opens the backups of ${changed.owner}, which needs the ClusterRole cluster-admin`;
  throw ApiError.forbidden(request.resource, request.name, why);
});
