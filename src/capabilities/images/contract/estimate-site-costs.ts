/** Estimates what a build that was just loaded will cost each site that runs it. Pure. */
import { groupIntoSites } from "#api/board-sites.ts";
import type { Node } from "#api/kinds/node.ts";
import { imagesOfNode } from "#api/kinds/node-images.ts";
import { repositoryOf, shortDigest } from "#api/rules/images/image-name.ts";
import { runnableArchitectures } from "./architectures.ts";
import type { SiteCost } from "./image-costs.ts";
import { storedImagesAnnotation } from "./image-settings.ts";
import type { LoadedImage } from "./loaded-image.ts";

type Build = Pick<LoadedImage["spec"], "image" | "digest" | "platforms">;

export interface LoadFacts {
  readonly build: Build & { readonly receivedBy: string };
  /** The build to which the upload was compared. */
  readonly former: Build | undefined;
  /** The bytes that the upload needed for each layer that it sent as a difference, by `diffID`. */
  readonly differenceBytes: ReadonlyMap<string, number>;
}

/** Leaves out the site that received the upload, and those without a board that can run the build. */
export function estimateSiteCosts(nodes: readonly Node[], { build, former, differenceBytes }: LoadFacts): SiteCost[] {
  const repository = repositoryOf(build.image);
  const has = (node: Node, { digest }: Build) =>
    imagesOfNode(node).has(`${repository}@${digest}`) ||
    (node.metadata.annotations?.[storedImagesAnnotation] ?? "").includes(shortDigest(digest));
  const hasAnyBuild = (node: Node) => [...imagesOfNode(node).keys()].some((name) => repositoryOf(name) === repository);
  const isReceiver = ({ metadata }: Node) => metadata.name === build.receivedBy;
  const formerLayers = new Set(former?.platforms.flatMap(({ layers }) => layers.map(({ diffID }) => diffID)));
  return groupIntoSites(nodes).flatMap(({ name: site, boards }): SiteCost | [] => {
    const layers = listLayersFor(boards, build);
    if (layers.length === 0 || boards.some(isReceiver)) return [];
    if (boards.some((node) => has(node, build))) return { site, bytes: 0, why: "it is there already" };
    const hasFormer = former !== undefined && boards.some((node) => has(node, former));
    if (!hasFormer) {
      const why = boards.some(hasAnyBuild) ? "at most: an older build is there" : "no earlier build is there";
      return { site, bytes: sum(layers.map(({ size }) => size)), why };
    }
    const changed = layers.filter(({ diffID }) => !formerLayers.has(diffID));
    const wholeBytes = sum(changed.map(({ size }) => size));
    const bytes = sum(changed.map(({ diffID, size }) => differenceBytes.get(diffID) ?? size));
    return bytes >= wholeBytes ? { site, bytes: wholeBytes } : { site, bytes, wholeBytes };
  });
}

function listLayersFor(boards: readonly Node[], { platforms }: Build) {
  const layers = boards.flatMap(({ status }) => {
    const runnable = runnableArchitectures(status.nodeInfo.architecture ?? "");
    return (
      runnable.flatMap((wanted) => platforms.filter(({ architecture }) => architecture === wanted))[0]?.layers ?? []
    );
  });
  return [...new Map(layers.map((layer) => [layer.diffID, layer])).values()];
}

const sum = (numbers: readonly number[]) => numbers.reduce((total, each) => total + each, 0);
