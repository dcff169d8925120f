/** Lets a claim request more storage only if its class allows volume expansion. */

import { ApiError } from "#api/api-error.ts";
import { isClaim } from "#api/kinds/kind-guards.ts";
import { storageBytes } from "#api/rules/volumes/matching-volume.ts";
import { storageClassNamed } from "#api/rules/volumes/storage-class-name.ts";
import { forKind } from "./admission.ts";
import { readStorageClasses } from "./read-storage-classes.ts";

export const checkClaimExpansion = forKind(isClaim, async ({ fleet }, request, object) => {
  const { operation, subresource, resource, name, oldObject } = request;
  if (operation !== "UPDATE" || subresource !== undefined || oldObject === undefined || !isClaim(oldObject)) return;
  if (storageBytes(object.spec.resources.requests) <= storageBytes(oldObject.spec.resources.requests)) return;
  const named = storageClassNamed(oldObject.spec.storageClassName ?? "", await readStorageClasses(fleet));
  if (named?.allowVolumeExpansion === true) return;
  const why =
    "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize";
  throw ApiError.forbidden(resource, name, why);
});
