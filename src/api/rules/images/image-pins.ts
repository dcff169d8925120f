/** Decides for how long an ImagePin holds. */

import { memoize } from "../../../lib/memoize.ts";
import type { ImagePin } from "../../kinds/bramble/image-pin.ts";
import type { Node } from "../../kinds/node.ts";
import type { Pod } from "../../kinds/pod.ts";
import { isPodFinished, isTerminating } from "../../kinds/pod-state.ts";
import { fullImageName, type ImageOrigin, imageOrigins } from "./image-name.ts";
import { imagePinName, imageUsesOf, namespacePinName } from "./pod-images.ts";

/** `<namespace>/<name>` of every pin that may concern the pod. */
export const pinKeysOf = memoize((pod: Pod): readonly string[] => {
  const keyOf = (origin: ImageOrigin) =>
    imageUsesOf(pod).map((use) => `${pod.metadata.namespace ?? ""}/${imagePinName(pod, use, origin)}`);
  return [...new Set(imageOrigins.flatMap(keyOf))];
});

/** The full names of the images that a board's engine has. */
export const imagesOfNode = memoize(
  ({ status }: Node) => new Set((status.images ?? []).flatMap(({ names = [] }) => names.map(fullImageName))),
);

/**
 * A pin holds while one of its `pods` runs the build, or is the one for which it was made. So deleting all pods of a rollout
 * takes the newest build, and replacing some does not. The pin of a whole namespace also holds while a board has the build.
 */
export function pinHolds({ metadata, spec }: ImagePin, pods: readonly Pod[], nodes: Iterable<Node>): boolean {
  const staying = pods.filter((pod) => !isTerminating(pod) && !isPodFinished(pod));
  if (staying.some((pod) => pod.metadata.uid === spec.podUID || hasStarted(pod))) return true;
  if (metadata.name !== namespacePinName(spec.image)) return false;
  const build = fullImageName(`${spec.image.replace(/@.*/, "")}@${spec.digest}`);
  return Iterator.from(nodes).some((node) => imagesOfNode(node).has(build));
}

function hasStarted({ status: { initContainerStatuses = [], containerStatuses = [] } }: Pod): boolean {
  return [...initContainerStatuses, ...containerStatuses].some(({ containerID }) => containerID !== undefined);
}
