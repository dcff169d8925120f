/** Chooses the images that a board keeps for workloads without a pod. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { imagesOfNode } from "#api/kinds/node-images.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { fullImageName, isImageName, repositoryOf } from "#api/rules/images/image-name.ts";
import { imageUsesOf } from "#api/rules/images/pod-images.ts";
import { matchesNodeSelectorAndAffinity } from "#api/rules/scheduling/node-affinity.ts";
import { restingImages } from "../../contract/resting-images.ts";

const imagesMax = 100;

/** Lists, sorted, the images of these pods that the board has, if the pods may run there. */
export function planRestingImages(node: Node, specs: readonly PodSpec[]): readonly string[] {
  // A Node lists only its 50 largest images, so one that has left the list may still be there.
  const noted = restingImages.read(node).value ?? [];
  // An engine that has pulled a pinned build knows it only by its digest.
  const untagged = (node.status.images ?? []).flatMap(({ names = [] }) =>
    names.every((name) => name.includes("@")) ? names.map(fullRepositoryOf) : [],
  );
  const mayHave = (image: string) =>
    noted.includes(image) || imagesOfNode(node).has(fullImageName(image)) || untagged.includes(fullRepositoryOf(image));
  const { name } = node.metadata;
  const images = specs
    .filter((spec) => (spec.nodeName ?? name) === name && matchesNodeSelectorAndAffinity(spec, node))
    .flatMap((spec) => imageUsesOf({ spec }).map(({ image }) => image))
    .filter((image) => isImageName(image) && mayHave(image));
  return Array.from(new Set(images)).sort().slice(0, imagesMax);
}

function fullRepositoryOf(image: string): string {
  return repositoryOf(fullImageName(image));
}
