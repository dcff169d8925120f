/** Index functions for informer caches. Controllers pass the same function, and so share one index. */
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { claimsOfPod } from "#api/pod-claims.ts";

export function indexByControllerUid(object: ApiObject): readonly string[] {
  const owner = controllerOf(object);
  return owner === undefined ? [] : [owner.uid];
}

export function indexByOwnerUid(object: ApiObject): readonly string[] {
  return (object.metadata.ownerReferences ?? []).map((owner) => owner.uid);
}

export function indexByNamespace({ metadata }: ApiObject): readonly string[] {
  return [metadata.namespace ?? ""];
}

/** Indexes objects without a controller by their namespace. */
export function orphansByNamespace(object: ApiObject): readonly string[] {
  return controllerOf(object) === undefined ? [object.metadata.namespace ?? ""] : [];
}

/** Indexes pods by the node that they are bound to. */
export function indexByNodeName(pod: Pod): readonly string[] {
  return pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName];
}

/** `<namespace>/<claim>` for every PersistentVolumeClaim that the pod uses. */
export function indexByClaimKey(pod: Pod): readonly string[] {
  return claimsOfPod(pod).map(({ name }) => `${pod.metadata.namespace ?? ""}/${name}`);
}
