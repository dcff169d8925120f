/** The LoadedImages, ImagePins and image settings of each board's slice, and the answers to its questions about tags. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import { fullObjectForBoard } from "#boards/slice/reductions.ts";
import type { SliceContext } from "#boards/slice-extension.ts";
import type { SliceHooks } from "#boards/slice-hooks.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import { imageQuestionSchema, type SliceObject } from "#protocol/board-link.ts";
import { withNextPods } from "../contract/announced-version.ts";
import { imageCostsAnnotation } from "../contract/image-costs.ts";
import { type ImagePin, imagePinResource } from "../contract/image-pin.ts";
import { pinKeysOf } from "../contract/image-pins.ts";
import { imageSettingsMap, meteredAnnotation, storedImagesAnnotation } from "../contract/image-settings.ts";
import { listDigestNames } from "../contract/loaded-digests.ts";
import { type LoadedImage, loadedImageResource } from "../contract/loaded-image.ts";
import { toSliceObject } from "../contract/loaded-image-slice.ts";
import { answerImageQuestion } from "./answer-image-question.ts";
import { fetcherSlices } from "./fetcher-slices.ts";
import { ImagePinner, type LookUpImage } from "./image-pinner.ts";

const listImageNames = memoize((pod: Pod) =>
  withNextPods(pod)
    .flatMap(imageUsesOf)
    .map(({ image }) => fullImageName(image)),
);

/** The boards that store the image. The receiving board stores a new build until the leader has chosen boards. */
function storingBoardsOf({ spec, status }: LoadedImage): readonly string[] {
  const isChosen = status.builds?.[0]?.digest === spec.digest;
  return [...(status.keepers ?? []), ...(isChosen ? [] : [spec.receivedBy])];
}

const toSliceImage = memoize((loaded: LoadedImage) => toSliceObject(loaded, storingBoardsOf(loaded)));

const toSlicePin = memoize(({ apiVersion, kind, metadata, spec: { origin, digest, size } }: ImagePin): SliceObject => {
  const { name, namespace } = metadata;
  const spec = { origin, digest, size };
  return { apiVersion, kind, metadata: { name, namespace, resourceVersion: contentVersion(spec) }, spec };
});

const settingsKey = `${imageSettingsMap.namespace}/${imageSettingsMap.name}`;

export function imageSlices(context: SliceContext, lookUpImage: LookUpImage): SliceHooks {
  const { informers, touch, touchAll } = context;
  const configMaps = informers.for(configMapResource);
  const allPods = informers.for(podResource);
  const images = informers.for(loadedImageResource);
  const pins = informers.for(imagePinResource);
  const imagesByStoringBoard = images.cache.indexBy(storingBoardsOf);
  const boardsOfMatchingPods = (isUser: (pod: Pod) => boolean) =>
    Array.from(allPods.cache.values()).flatMap((pod) => (isUser(pod) ? (pod.spec.nodeName ?? []) : []));
  const pinner = new ImagePinner({ ...context, lookUpImage });
  images.onChange((change) => {
    const changed = oldAndNewObjects(change);
    const names = new Set(changed.flatMap((image) => [image.spec.image, ...listDigestNames(image)]));
    touch([
      ...changed.flatMap(storingBoardsOf),
      ...boardsOfMatchingPods((pod) => listImageNames(pod).some((name) => names.has(name))),
    ]);
  });
  pins.onChange(({ key, object: { metadata } }) =>
    touch(boardsOfMatchingPods((pod) => pod.metadata.namespace === metadata.namespace && pinKeysOf(pod).includes(key))),
  );
  configMaps.onChange(({ key }) => {
    if (key === settingsKey) touchAll();
  });
  const fetching = fetcherSlices(context, (pod) =>
    listImageNames(pod).filter((name) => pinner.findLoadedImage(name) === undefined),
  );
  const objectsFor: typeof fetching.objectsFor = (board, pods, podsOf) => {
    const settings = configMaps.cache.get(settingsKey);
    const named =
      images.cache.size === 0
        ? []
        : [...new Set(pods.flatMap(listImageNames))].flatMap((name) => pinner.findLoadedImage(name) ?? []);
    const pinned = pins.cache.size === 0 ? [] : pods.flatMap(pinKeysOf).flatMap((key) => pins.cache.get(key) ?? []);
    const loaded = [...imagesByStoringBoard.get(board), ...named];
    return [
      ...(settings ? [fullObjectForBoard(settings)] : []),
      ...loaded.map(toSliceImage),
      ...pinned.map(toSlicePin),
      ...fetching.objectsFor(board, pods, podsOf),
    ];
  };
  const answering = { ...context, pinner, pods: allPods };
  return {
    objectsFor,
    boardsHoldingPodsOf: fetching.boardsHoldingPodsOf,
    reportedAnnotations: [storedImagesAnnotation, meteredAnnotation, imageCostsAnnotation],
    answers: {
      image: (board, body, signal) =>
        void answerImageQuestion(answering, board, imageQuestionSchema.parse(body), signal),
    },
  };
}
