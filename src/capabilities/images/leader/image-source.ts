/** The LoadedImages and ImagePins of each board's slice. A fleet without them computes nothing here. */

import { type Pod, podResource } from "../../../api/kinds/pod.ts";
import { imageUsesOf, loadedImageName } from "../../../api/rules/images/pod-images.ts";
import { versionsOf } from "../../../client/define-controller.ts";
import type { SharedInformers } from "../../../client/shared-informers.ts";
import { contentVersion } from "../../../lib/content-version.ts";
import { memoize } from "../../../lib/memoize.ts";
import type { SliceObject } from "../../../protocol/board-link.ts";
import { withNextPod } from "../../rollouts/contract/next-version.ts";
import { type ImagePin, imagePinResource } from "../contract/image-pin.ts";
import { pinKeysOf } from "../contract/image-pins.ts";
import { type LoadedImage, loadedImageResource } from "../contract/loaded-image.ts";
import type { SliceImage } from "../contract/slice-images.ts";

const loadedNamesOf = memoize((pod: Pod) =>
  withNextPod(pod)
    .flatMap(imageUsesOf)
    .map(({ image }) => loadedImageName(image)),
);

/** The board that has received a build keeps it from the first moment, before the leader has chosen any. */
function keepersOf({ spec, status }: LoadedImage): readonly string[] {
  const isChosen = status.builds?.[0]?.digest === spec.digest;
  return [...(status.keepers ?? []), ...(isChosen ? [] : [spec.receivedBy])];
}

const imageForBoards = memoize((loaded: LoadedImage) => reduced(loaded, keepersOf(loaded)));

/** For a board that is to get a copy although the leader has not chosen it. */
export function imageForKeeper(loaded: LoadedImage, board: string): SliceObject {
  return reduced(loaded, [board]);
}

function reduced(loaded: LoadedImage, keepers: readonly string[]): SliceObject {
  const { apiVersion, kind, metadata, status } = loaded;
  const { image, digest, size, receivedBy } = loaded.spec;
  const known = (status.builds ?? []).map(({ holders = [], ...build }) => ({ ...build, holders }));
  const holders = known.find((build) => build.digest === digest)?.holders ?? [];
  const last = { digest, size, holders: holders.length === 0 ? [receivedBy] : holders };
  const builds = [last, ...known.filter((build) => build.digest !== digest)];
  const spec: SliceImage = { image, builds, keepers: [...keepers] };
  return { apiVersion, kind, metadata: { name: metadata.name, resourceVersion: contentVersion(spec) }, spec };
}

const pinForBoards = memoize(
  ({ apiVersion, kind, metadata, spec: { origin, digest, size } }: ImagePin): SliceObject => {
    const { name, namespace } = metadata;
    const spec = { origin, digest, size };
    return { apiVersion, kind, metadata: { name, namespace, resourceVersion: contentVersion(spec) }, spec };
  },
);

/** Calls `touch` with the boards that a change concerns. Returns what gives the objects for a board with these pods. */
export function imageSource(
  informers: SharedInformers,
  touch: (boards: readonly string[]) => void,
): (board: string, pods: readonly Pod[]) => readonly SliceObject[] {
  const allPods = informers.for(podResource);
  const images = informers.for(loadedImageResource);
  const pins = informers.for(imagePinResource);
  const imagesByKeeper = images.cache.indexBy(keepersOf);
  const boardsOf = (isUser: (pod: Pod) => boolean) =>
    Array.from(allPods.cache.values()).flatMap((pod) => (isUser(pod) ? (pod.spec.nodeName ?? []) : []));
  images.onChange((change) =>
    touch([...versionsOf(change).flatMap(keepersOf), ...boardsOf((pod) => loadedNamesOf(pod).includes(change.key))]),
  );
  pins.onChange(({ key, object: { metadata } }) =>
    touch(boardsOf((pod) => pod.metadata.namespace === metadata.namespace && pinKeysOf(pod).includes(key))),
  );
  return (board, pods) => {
    const named =
      images.cache.size === 0 ? [] : pods.flatMap(loadedNamesOf).flatMap((name) => images.cache.get(name) ?? []);
    const pinned = pins.cache.size === 0 ? [] : pods.flatMap(pinKeysOf).flatMap((key) => pins.cache.get(key) ?? []);
    return [...[...imagesByKeeper.get(board), ...named].map(imageForBoards), ...pinned.map(pinForBoards)];
  };
}
