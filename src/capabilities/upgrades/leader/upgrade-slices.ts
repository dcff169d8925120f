/** The orders about upgrades, keys and reboots in each board's slice. A fleet without these kinds computes nothing here. */

import { nodeResource } from "#api/kinds/node.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { toSliceObject } from "#capabilities/images/contract/loaded-image-slice.ts";
import { isReleaseImage, releaseImageName } from "#capabilities/images/contract/release-image.ts";
import { upgradeReport } from "../contract/board-report.ts";
import { rebootResource } from "../contract/reboot.ts";
import { releaseTrustResource } from "../contract/release-trust.ts";
import { upgradeResource } from "../contract/upgrade.ts";
import { buildBoardOrders, fileToKeep } from "./board-orders.ts";

export const upgradeSlices: SliceExtension = ({ informers, touchAll }) => {
  const upgrades = informers.for(upgradeResource);
  const trusts = informers.for(releaseTrustResource);
  const reboots = informers.for(rebootResource);
  const images = informers.for(loadedImageResource);
  const nodes = informers.for(nodeResource);
  for (const informer of [upgrades, trusts, reboots]) informer.onChange(touchAll);
  images.onChange(({ object }) => {
    if (isReleaseImage(object.spec.image)) touchAll();
  });
  const objectsFor = (board: string) => {
    const node = nodes.cache.get(board);
    if (node === undefined || upgrades.cache.size + trusts.cache.size + reboots.cache.size === 0) return [];
    const sources = {
      upgrades: [...upgrades.cache.values()],
      trusts: [...trusts.cache.values()],
      reboots: [...reboots.cache.values()],
    };
    // A board fetches its release file by storing the image that carries the file.
    const kept = sources.upgrades
      .flatMap((upgrade) => fileToKeep(upgrade, board) ?? [])
      .flatMap((file) => images.cache.get(loadedImageName(releaseImageName(file))) ?? []);
    return [...buildBoardOrders(node, sources), ...kept.map((image) => toSliceObject(image, [board]))];
  };
  return { objectsFor, reportedAnnotations: [upgradeReport.key] };
};
