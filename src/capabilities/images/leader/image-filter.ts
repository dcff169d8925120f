/** A scheduler filter: each image of the pod must have a build for the board's architecture. */

import type { Node } from "#api/kinds/node.ts";
import { imagesOfNode } from "#api/kinds/node-images.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { fullImageName, type ImageOrigin } from "#api/rules/images/image-name.ts";
import { type ImageUse, imageUsesOf } from "#api/rules/images/pod-images.ts";
import { memoize } from "#lib/memoize.ts";
import type { Candidate, Filter } from "#scheduler/candidate.ts";
import { acceptsAnyArchitecture, runnableArchitectures } from "../contract/architectures.ts";
import type { ImagePinner } from "./image-pinner.ts";

type Pinner = Pick<ImagePinner, "findLoadedImage" | "find">;

/** Keeps a pod off boards for which one of its images has no build. */
export function imageFilter(pod: Pod, pinner: Pinner): Filter | undefined {
  if (acceptsAnyArchitecture(pod)) return undefined;
  const images = imageUsesOf(pod).flatMap((use) => findKnownImage(pod, use, pinner) ?? []);
  return images.length === 0 ? undefined : imageArchitectureFilter(images);
}

/** The images to look up before the pod is scheduled. This matters only if the boards' architectures differ. */
export function imagesToLookUp(pod: Pod, nodes: readonly Node[], pinner: Pinner): readonly ImageUse[] {
  if (!hasMixedArchitectures(nodes) || acceptsAnyArchitecture(pod)) return [];
  const isEverywhere = ({ image }: ImageUse) => imagesOnAllNodes(nodes).has(fullImageName(image));
  return imageUsesOf(pod).filter(
    (use) => use.policy !== "Never" && !isEverywhere(use) && findKnownImage(pod, use, pinner) === undefined,
  );
}

const hasMixedArchitectures = memoize(
  (nodes: readonly Node[]) => new Set(nodes.map((node) => architectureOf({ node })).filter(Boolean)).size > 1,
);

const imagesOnAllNodes = memoize((nodes: readonly Node[]) =>
  nodes.map(imagesOfNode).reduce((shared, images) => shared.intersection(images)),
);

function findKnownImage(pod: Pod, use: ImageUse, pinner: Pinner): KnownImage | undefined {
  const { image, policy } = use;
  const loaded = pinner.findLoadedImage(image);
  if (loaded === undefined && policy === "Never") return undefined;
  const architectures =
    pinner.find(pod, use)?.spec.architectures ?? loaded?.spec.platforms.map(({ architecture }) => architecture) ?? [];
  return architectures.length === 0 ? undefined : { image, origin: loaded ? "loaded" : "pulled", architectures };
}

interface KnownImage {
  /** The image name as written in the pod. */
  readonly image: string;
  readonly origin: ImageOrigin;
  readonly architectures: readonly string[];
}

function imageArchitectureFilter(images: readonly KnownImage[]): Filter {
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

function architectureOf({ node }: Pick<Candidate, "node">): string {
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
