/** Decides how long an ImagePin stays valid. */

import type { Node } from "#api/kinds/node.ts";
import { imagesOfNode } from "#api/kinds/node-images.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import { fullImageName, imageOrigins } from "#api/rules/images/image-name.ts";
import { imagePinName, imageUsesOf, namespacePinName } from "#api/rules/images/pod-images.ts";
import { memoize } from "#lib/memoize.ts";
import { listAnnouncedPods, withNextPods } from "./announced-version.ts";
import type { ImagePin } from "./image-pin.ts";

/** `<namespace>/<name>` of every pin that may concern the pod or its announced next version. */
export const pinKeysOf = memoize((pod: Pod): readonly string[] => {
  const names = new Set(withNextPods(pod).flatMap(pinNamesOf));
  return Array.from(names, (name) => `${pod.metadata.namespace ?? ""}/${name}`);
});

const pinNamesOf = memoize((pod: Pod): readonly string[] =>
  imageOrigins.flatMap((origin) => imageUsesOf(pod).map((use) => imagePinName(pod, use, origin))),
);

/** Whether the pin was made to prefetch a rollout's next image. It has no pod UID until a pod has started with it. */
export function isPrefetchPin({ spec }: ImagePin): boolean {
  return spec.podUID === undefined;
}

export const indexByHolder = ({ spec }: ImagePin): readonly string[] => spec.heldBy ?? [];

export function withoutHolders({ heldBy = [], ...spec }: ImagePin["spec"], uids: readonly string[]): ImagePin["spec"] {
  const others = heldBy.filter((uid) => !uids.includes(uid));
  return others.length === 0 ? spec : { ...spec, heldBy: others };
}

/** One of `pods` that has started with the pin's build. */
export function findPodStartedWithPin({ metadata }: ImagePin, pods: readonly Pod[]): Pod | undefined {
  return pods.find((pod) => isPodActive(pod) && hasStarted(pod) && pinNamesOf(pod).includes(metadata.name));
}

/**
 * A pin is valid while one of its `pods` runs the build, or is the pod for which the pin was made. So deleting all pods
 * of a rollout picks up the newest build, and replacing only some does not. A namespace-wide pin is also valid while a
 * board has the build. The pin of a prefetched build is valid from the announcement until the next pod has started.
 * A held pin is always valid.
 */
export function isPinValid(pin: ImagePin, pods: readonly Pod[], nodes: Iterable<Node>): boolean {
  const { metadata, spec } = pin;
  if (indexByHolder(pin).length > 0) return true;
  if (pods.filter(isPodActive).some((pod) => isPrefetchPin(pin) || pod.metadata.uid === spec.podUID || hasStarted(pod)))
    return true;
  if (pods.flatMap(listAnnouncedPods).some((next) => pinNamesOf(next).includes(metadata.name))) return true;
  if (metadata.name !== namespacePinName(spec.image)) return false;
  const build = fullImageName(`${spec.image.replace(/@.*/, "")}@${spec.digest}`);
  return Iterator.from(nodes).some((node) => imagesOfNode(node).has(build));
}

function hasStarted({ status: { initContainerStatuses = [], containerStatuses = [] } }: Pod): boolean {
  return [...initContainerStatuses, ...containerStatuses].some(({ containerID }) => containerID !== undefined);
}
