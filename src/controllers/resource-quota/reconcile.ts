/**
 * Recounts the usage of quotas. Admission adds new objects at once; this finds objects that were deleted, ended or
 * shrunk.
 */

import type { KindTable } from "#api/kind-table.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { type ResourceQuota, resourceQuotaResource } from "#api/kinds/resource-quota.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { computeQuotaStatus, countedKinds } from "#api/rules/quota/tally.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import type { Change } from "#client/informer.ts";
import { objectKey, parseObjectKey } from "#client/object-cache.ts";
import { sameJson } from "#lib/same-json.ts";
import { indexByNamespace } from "../indexes.ts";

/** Interval of recounts for kinds without an informer. They only read, unless the usage has changed. */
const recountMs = 15_000;

export function resourceQuotaController(context: ControllerContext, builtInKinds: KindTable): Controller {
  const { client, informers } = context;
  const quotas = informers.for(resourceQuotaResource);
  const quotasByNamespace = quotas.cache.indexBy(indexByNamespace);
  const reserving = builtInKinds.stored.filter(({ reservedPods }) => reservedPods !== undefined);

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    // Read the quota before counting: if admission raises its usage after this read, the write below fails with a
    // conflict.
    const quota = await client.find(resourceQuotaResource, parseObjectKey(key), signal);
    if (quota === undefined || quota.metadata.deletionTimestamp !== undefined) return done;
    const kinds = countedKinds(quota, builtInKinds.stored);
    const namespace = quota.metadata.namespace ?? "";
    const content = await Promise.all(
      kinds.map(async (resource) => ({
        resource,
        objects: (await client.list(resource, { namespace }, signal)).items,
      })),
    );
    const status = computeQuotaStatus(quota, content);
    if (!sameJson(status, quota.status)) await client.updateStatus(resourceQuotaResource, { ...quota, status }, signal);
    const areFollowed = kinds.every((kind) =>
      [...followed, ...reserving].some(({ plural, group }) => kind.plural === plural && kind.group === group),
    );
    return areFollowed ? done : { kind: "after", delayMs: recountMs };
  }

  const watchFreedUsage = <T extends ApiObject>(resource: Resource<T>, hasFreed: (change: Change<T>) => boolean) =>
    watch(informers.for(resource), (change) =>
      hasFreed(change) ? quotasByNamespace.get(change.object.metadata.namespace ?? "").map(objectKey) : [],
    );
  return defineController(context, {
    name: "resource-quota",
    concurrency: 2,
    watches: [
      watch(quotas, (change) => {
        const isChargedOnly = change.type === "updated" && !needsRecount(change.old, change.object);
        return change.type === "deleted" || isChargedOnly ? [] : [change.key];
      }),
      watchFreedUsage(
        podResource,
        (change) => change.type === "deleted" || (change.type === "updated" && hasJustEnded(change)),
      ),
      watchFreedUsage(serviceResource, ({ type }) => type !== "added"),
      ...reserving.map((resource) => watchFreedUsage(resource, ({ type }) => type !== "added")),
      watchFreedUsage(persistentVolumeClaimResource, ({ type }) => type === "deleted"),
    ],
    reconcile,
  });
}

const followed = [podResource, serviceResource, persistentVolumeClaimResource] as const;

/** Whether the quota's limits have changed. A change of only its usage comes from admission, and needs no recount. */
function needsRecount(before: ResourceQuota, after: ResourceQuota): boolean {
  return !sameJson(before.spec, after.spec) || !sameJson(after.status.hard, after.spec.hard);
}

function hasJustEnded({ old, object }: Extract<Change<Pod>, { type: "updated" }>): boolean {
  return isPodFinished(object) && !isPodFinished(old);
}
