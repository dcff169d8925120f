/** A scheduler filter: each image of the pod must have a build for the board's architecture. */

import { imagesOfNode } from "../../../api/kinds/node-images.ts";
import { fullImageName, type ImageOrigin } from "../../../api/rules/images/image-name.ts";
import type { Candidate, Filter } from "../../../scheduler/candidate.ts";
import { runnableArchitectures } from "../contract/architectures.ts";

export interface KnownImage {
  /** The image name as written in the pod. */
  readonly image: string;
  readonly origin: ImageOrigin;
  readonly architectures: readonly string[];
}

export function imageArchitectureFilter(images: readonly KnownImage[]): Filter {
  return {
    name: "images-built",
    check: (_, candidate) => imagesWithoutBuild(images, candidate).length === 0,
    explain: (_, candidate) =>
      imagesWithoutBuild(images, candidate).map(
        ({ image, architectures }) =>
          `node(s) are ${architectureOf(candidate)}, but image ${image} is built only for ${architectures.join(" and ")}`,
      ),
  };
}

export function architectureOf({ node }: Pick<Candidate, "node">): string {
  return node.status.nodeInfo?.architecture ?? "";
}

/** Finds images without a build for the board. A board that already has a pulled image may have its own build. */
function imagesWithoutBuild(images: readonly KnownImage[], candidate: Candidate): readonly KnownImage[] {
  const own = architectureOf(candidate);
  if (own === "") return [];
  return images.filter(
    ({ image, origin, architectures }) =>
      !runnableArchitectures(own).some((architecture) => architectures.includes(architecture)) &&
      (origin === "loaded" || !imagesOfNode(candidate.node).has(fullImageName(image))),
  );
}
