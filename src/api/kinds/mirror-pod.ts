/**
 * Mirror pods: the API's copies of static pods, which a board runs from manifests of its own. Deleting the copy does not
 * end the pod.
 */
import type { ApiObject } from "../meta/object-meta.ts";

/** On a mirror pod: the uid of the static pod on its board. */
export const mirrorAnnotation = "kubernetes.io/config.mirror";
/** On a static pod and its mirror: where the board found the manifest. Other pods lack it, or have `api`. */
export const staticPodAnnotation = "kubernetes.io/config.source";

export function isMirrorPod({ metadata }: Pick<ApiObject, "metadata">): boolean {
  return metadata.annotations?.[mirrorAnnotation] !== undefined;
}

/** Returns the uid that the board uses for the pod. It differs from the API's uid only for mirror pods. */
export function boardUidOf({ metadata }: Pick<ApiObject, "metadata">): string {
  return metadata.annotations?.[mirrorAnnotation] ?? metadata.uid ?? "";
}
