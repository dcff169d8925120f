/** Chooses the objects of a backup that restore a namespace, as manifests that can be created. Pure. */

import { isClaim, isNamespace, isPod, isService } from "#api/kinds/kind-guards.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { formatTime } from "#api/meta/time.ts";
import { annotationsToRestore } from "#api/rules/applications/first-created.ts";
import { plainObjectSchema } from "#api/rules/manifests/manifest-object.ts";
import { applyOrderOf } from "#api/rules/manifests/plan-prune.ts";
import { withoutRevisions } from "#capabilities/rollouts/contract/projects/without-revisions.ts";
import { withRunningValues } from "#capabilities/rollouts/contract/values/running-values.ts";
import { backupsSinceAnnotation, oldestAllowedMs } from "../contract/backups-since.ts";
import { isRestorable } from "../contract/restorable-objects.ts";
import type { RestoreRequest } from "../contract/restoring.ts";
import { toClaimAwaitingRestore } from "../contract/waiting-claim.ts";

/** Returns a namespace's manifests in the order to create them, Namespace first; none if the backup lacks it. */
export function namespaceManifests(
  objects: readonly ApiObject[],
  namespace: string,
  request: RestoreRequest,
): ApiObject[] {
  const own = objects.filter(
    (object) => (isNamespace(object) ? object.metadata.name : object.metadata.namespace) === namespace,
  );
  return withRunningValues(own)
    .filter(isRestorable)
    .sort((one, other) => applyOrderOf(one) - applyOrderOf(other))
    .map((object) => toManifest(withoutRevisions(object), request));
}

function toManifest(stored: ApiObject, request: RestoreRequest): ApiObject {
  const object =
    isClaim(stored) && stored.spec.volumeName !== undefined ? toClaimAwaitingRestore(stored, request) : stored;
  const { name, namespace, labels } = object.metadata;
  const annotations = annotationsToRestore(plainObjectSchema.parse(object));
  const manifest = { ...object, metadata: { name, namespace, labels, annotations }, status: undefined };
  const withSpec = (spec: object) => ({ ...manifest, spec });
  if (isNamespace(object)) {
    const since = { [backupsSinceAnnotation]: formatTime(oldestAllowedMs(object.metadata)) };
    return { ...manifest, metadata: { ...manifest.metadata, annotations: { ...annotations, ...since } } };
  }
  if (isPod(object)) return withSpec({ ...object.spec, nodeName: undefined, ephemeralContainers: undefined });
  // Drop the cluster IP, because another Service may have it by now.
  if (isService(object) && object.spec.clusterIP !== "None")
    return withSpec({ ...object.spec, clusterIP: undefined, clusterIPs: undefined });
  return manifest;
}
