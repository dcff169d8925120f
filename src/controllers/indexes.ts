/** Index functions for informer caches. Controllers pass the same function, and so share one index. */
import type { Pod } from "../api/kinds/pod.ts";
import type { ApiObject } from "../api/meta/object-meta.ts";
import { controllerOf } from "../api/meta/owner.ts";
import { claimsOfPod } from "../api/pod-claims.ts";

export function byControllerUid(object: ApiObject): readonly string[] {
  const owner = controllerOf(object);
  return owner === undefined ? [] : [owner.uid];
}

export function byOwnerUid(object: ApiObject): readonly string[] {
  return (object.metadata.ownerReferences ?? []).map((owner) => owner.uid);
}

export function byNamespace({ metadata }: ApiObject): readonly string[] {
  return [metadata.namespace ?? ""];
}

/** Indexes objects without a controller by their namespace. */
export function orphansByNamespace(object: ApiObject): readonly string[] {
  return controllerOf(object) === undefined ? [object.metadata.namespace ?? ""] : [];
}

/** Indexes pods by the node that they are bound to. */
export function byNodeName(pod: Pod): readonly string[] {
  return pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName];
}

/** `<namespace>/<claim>` for every PersistentVolumeClaim that the pod uses. */
export function byClaimKey(pod: Pod): readonly string[] {
  return claimsOfPod(pod).map(({ name }) => `${pod.metadata.namespace ?? ""}/${name}`);
}
