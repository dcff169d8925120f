/** Lets a claim ask for more only if its class allows volumes to grow. */

import { ApiError } from "../../api/api-error.ts";
import { isClaim, isStorageClass } from "../../api/kinds/kind-guards.ts";
import { storageClassResource } from "../../api/kinds/storage/storage-class.ts";
import { storageBytes } from "../../api/rules/volumes/matching-volume.ts";
import { storageClassNamed } from "../../api/rules/volumes/storage-class-name.ts";
import { readCollection } from "../storage/object-store.ts";
import { ofKind } from "./admission.ts";

export const claimExpansion = ofKind(isClaim, async ({ fleet }, request, object) => {
  const { operation, subresource, resource, name, oldObject } = request;
  if (operation !== "UPDATE" || subresource !== undefined || oldObject === undefined || !isClaim(oldObject)) return;
  if (storageBytes(object.spec.resources.requests) <= storageBytes(oldObject.spec.resources.requests)) return;
  const classes = (await readCollection(fleet, storageClassResource, undefined)).map((found) => found.object);
  const named = storageClassNamed(oldObject.spec.storageClassName ?? "", classes.filter(isStorageClass));
  if (named?.allowVolumeExpansion === true) return;
  const why =
    "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize";
  throw ApiError.forbidden(resource, name, why);
});
