/** Only users who may read all backups can open earlier ones to a namespace. */
import { ApiError } from "../../../api/api-error.ts";
import { isNamespace } from "../../../api/kinds/kind-guards.ts";
import { ofKind } from "../../../apiserver/admission/admission.ts";
import { backupObjectsPath } from "../contract/backup-catalogue.ts";
import { backupsSinceAnnotation } from "../contract/backups-since.ts";

export const guardBackupsSince = ofKind(isNamespace, async ({ access }, request, { metadata }) => {
  const since = metadata.annotations?.[backupsSinceAnnotation];
  if (since === undefined || since === request.oldObject?.metadata.annotations?.[backupsSinceAnnotation]) return;
  const right = { type: "path", verb: "post", path: backupObjectsPath } as const;
  if ((await access.authorizer.authorize(request.identity, right)).type === "allowed") return;
  const why = `the annotation ${backupsSinceAnnotation} opens the backups of a deleted namespace, which needs the ClusterRole cluster-admin`;
  throw ApiError.forbidden(request.resource, request.name, why);
});
