/** Lists which boards have which images, for `bramble image list` and the dashboard. */
import type { Node } from "#api/kinds/node.ts";
import { imagesOfNode } from "#api/kinds/node-images.ts";
import { fullImageName, shortImageName, withDigest } from "#api/rules/images/image-name.ts";
import type { LoadedImage } from "./loaded-image.ts";
import { boardsWithLatestBuild, copiedCondition, storedBytes } from "./loaded-image-copies.ts";

export interface ImageRow {
  readonly image: string;
  readonly digest?: string | undefined;
  /** The compressed size for a loaded image; otherwise the size that the engine reports. */
  readonly sizeBytes: number;
  readonly inEngines: string[];
  readonly loaded?: {
    readonly architectures: readonly string[];
    readonly keptOn: readonly string[];
    readonly copies: string;
  };
}

/** Builds the table rows: loaded images first, then the other named images in the Nodes' status. */
export function buildImageRows(loaded: readonly LoadedImage[], nodes: readonly Node[]): readonly ImageRow[] {
  const rows = new Map<string, ImageRow>();
  for (const each of loaded.toSorted((one, other) => one.spec.image.localeCompare(other.spec.image))) {
    const { image, digest, platforms } = each.spec;
    const build = fullImageName(withDigest(image, digest));
    const copies = each.status.conditions?.find(({ type }) => type === copiedCondition)?.message ?? "";
    rows.set(image, {
      image: shortImageName(image),
      digest,
      sizeBytes: storedBytes(each),
      inEngines: nodes.filter((node) => imagesOfNode(node).has(build)).map(({ metadata }) => metadata.name),
      loaded: {
        architectures: platforms.map(({ architecture }) => architecture),
        keptOn: boardsWithLatestBuild(each),
        copies,
      },
    });
  }
  for (const { metadata, status } of nodes) {
    for (const { names = [], sizeBytes = 0 } of status.images ?? []) {
      const digest = names.find((name) => name.includes("@"))?.split("@")[1];
      for (const name of names.filter((each) => !each.includes("@") && !each.startsWith("bramble/pause:"))) {
        if (rows.has(fullImageName(name))) continue;
        const row = rows.get(`${name} ${digest}`) ?? { image: name, digest, sizeBytes, inEngines: [] };
        rows.set(`${name} ${digest}`, { ...row, inEngines: [...row.inEngines, metadata.name] });
      }
    }
  }
  return [...rows.values()];
}
