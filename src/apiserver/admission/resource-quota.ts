/**
 * ResourceQuotas: bounds on what all objects of a namespace use together. The new usage is written in the same
 * transaction as the object, and only if the quota has not changed since it was read, so that voters that admit at the
 * same time cannot exceed it.
 */

import { ApiError } from "#api/api-error.ts";
import { isPod, isQuota } from "#api/kinds/kind-guards.ts";
import { resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import type { AnyResource } from "#api/resource.ts";
import { chargeQuota } from "#api/rules/quota/charge.ts";
import { countedKinds } from "#api/rules/quota/tally.ts";
import { replacedPodParameter } from "#api/rules/successor-wait.ts";
import type { Compare, Mutation } from "#store/types.ts";
import { encodeObject } from "../storage/object-codec.ts";
import { objectKey } from "../storage/object-key.ts";
import { readCollection } from "../storage/object-store.ts";
import {
  type AdmissionContext,
  type AdmissionRequest,
  noSideWrites,
  type SideWrites,
  type ValidatingStep,
} from "./admission.ts";

/** Charges the object to the quotas. This step runs last, so that refused objects are not charged. */
export const chargeQuotas: ValidatingStep = async ({ fleet }, request) => {
  const { operation, subresource, namespace, name, object, oldObject } = request;
  const isWrite = operation === "CREATE" || operation === "UPDATE";
  const isCounted =
    subresource === undefined || subresource === "resize" || request.resource.reservedPods !== undefined;
  if (!isWrite || !isCounted || object === undefined || namespace === undefined) return undefined;
  const resource = storedResource(request.resource);
  if (resource.backing !== "store") return undefined;
  const replacedName = request.dryRun && isPod(object) ? request.query[replacedPodParameter] : undefined;
  const stored = replacedName ? await fleet.get(objectKey(resource, { namespace, name: replacedName })) : undefined;
  // A pod that names itself has its place reserved.
  const replaced = replacedName === name ? object : stored?.object;
  const compares: Compare[] = [];
  const mutations: Mutation[] = [];
  for (const { key, modRevision, object: quota } of await readCollection(fleet, resourceQuotaResource, namespace)) {
    if (!isQuota(quota)) continue;
    const charge = chargeQuota(quota, resource, object, oldObject, replaced);
    if (charge.type === "refused")
      throw ApiError.forbidden(request.resource, name, charge.why, [
        { reason: "QuotaExceeded", message: charge.why, field: "" },
      ]);
    if (charge.type === "unaffected") continue;
    const charged = { ...quota, status: { ...quota.status, used: charge.used } };
    compares.push({ key, modRevision });
    mutations.push({ type: "put", key, value: encodeObject(charged) });
  }
  return { compares, mutations };
};

/**
 * Runs `create` with the result of `charge`, which is called only if a quota counts the kind. Such objects are created
 * one at a time per namespace and voter: each creation changes the quota, so concurrent ones would conflict.
 */
export async function createWithinQuota<T>(
  { fleet, turns }: AdmissionContext,
  request: Pick<AdmissionRequest, "resource" | "namespace">,
  charge: () => Promise<SideWrites>,
  create: (charges: SideWrites) => Promise<T>,
): Promise<T> {
  const { namespace } = request;
  const resource = storedResource(request.resource);
  if (namespace === undefined || resource.backing !== "store") return create(noSideWrites);
  const quotas = await readCollection(fleet, resourceQuotaResource, namespace);
  const isBounded = quotas.some(({ object }) => isQuota(object) && countedKinds(object, [resource]).length > 0);
  return isBounded ? turns.run(namespace, async () => create(await charge())) : create(noSideWrites);
}

/** Returns the stored version of a resource, because quotas count all versions under that name. */
function storedResource(resource: AnyResource): AnyResource {
  return resource.conversion?.stored ?? resource;
}
