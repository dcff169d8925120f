/** Each image of the pod must have a build for the board's architecture. */

import { fullImageName } from "../../../api/rules/images/image-name.ts";
import type { Candidate, Filter, KnownImage, Placement } from "../../../scheduler/candidate.ts";
import { runnableOn } from "../contract/architectures.ts";
import { imagesOfNode } from "../contract/image-pins.ts";

export const imagesBuilt: Filter = {
  name: "images-built",
  check: (placement, candidate) => placement.images === undefined || unbuilt(placement, candidate).length === 0,
  explain: (placement, candidate) =>
    unbuilt(placement, candidate).map(
      ({ image, architectures }) =>
        `node(s) are ${architectureOf(candidate)}, but image ${image} is built only for ${architectures.join(" and ")}`,
    ),
};

export function architectureOf({ node }: Pick<Candidate, "node">): string {
  return node.status.nodeInfo?.architecture ?? "";
}

/** A board that has a pulled image already may have its own build of it. */
function unbuilt({ images = [] }: Placement, candidate: Candidate): readonly KnownImage[] {
  const own = architectureOf(candidate);
  if (own === "") return [];
  return images.filter(
    ({ image, origin, architectures }) =>
      !runnableOn(own).some((architecture) => architectures.includes(architecture)) &&
      (origin === "loaded" || !imagesOfNode(candidate.node).has(fullImageName(image))),
  );
}
