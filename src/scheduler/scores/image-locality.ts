import { imagesOfNode } from "#api/kinds/node-images.ts";
import { fullImageName } from "#api/rules/images/image-name.ts";
import type { Score } from "../candidate.ts";

export const imageLocality: Score = {
  name: "image-locality",
  // Less than the penalty of `spreadByOwner` for one pod of the same owner, so that replicas still spread out.
  weight: 0.9,
  rate({ pod }, { node }) {
    const images = imagesOfNode(node);
    if (images.size === 0) return 0;
    const needed = [...(pod.spec.initContainers ?? []), ...pod.spec.containers].map(({ image = "" }) => image);
    return (100 * needed.filter((image) => images.has(fullImageName(image))).length) / needed.length;
  },
};
