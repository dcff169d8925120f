/** The orders about upgrades, keys and reboots in each board's slice. A fleet without these kinds computes nothing here. */

import { nodeResource } from "#api/kinds/node.ts";
import { loadedImageName } from "#api/rules/images/pod-images.ts";
import { peerNode } from "#boards/slice/reductions.ts";
import type { SliceExtension } from "#boards/slice-extension.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { boardsWithLatestBuild } from "#capabilities/images/contract/loaded-image-copies.ts";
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
  /** A board fetches its release file by storing the image that carries the file. */
  const imagesFor = (board: string) =>
    Array.from(upgrades.cache.values())
      .flatMap((upgrade) => fileToKeep(upgrade, board) ?? [])
      .flatMap((file) => images.cache.get(loadedImageName(releaseImageName(file))) ?? []);
  const objectsFor = (board: string) => {
    const node = nodes.cache.get(board);
    if (node === undefined || upgrades.cache.size + trusts.cache.size + reboots.cache.size === 0) return [];
    const sources = {
      upgrades: [...upgrades.cache.values()],
      trusts: [...trusts.cache.values()],
      reboots: [...reboots.cache.values()],
    };
    return [...buildBoardOrders(node, sources), ...imagesFor(board).map((image) => toSliceObject(image, [board]))];
  };
  const objectsForReturning = (board: string) => {
    const holders = imagesFor(board)
      .flatMap((image) => [image.spec.receivedBy, ...boardsWithLatestBuild(image)])
      .flatMap((name) => (name !== board && nodes.cache.get(name)) || []);
    return [...objectsFor(board).filter(({ kind }) => kind !== "Reboot"), ...new Set(holders.map(peerNode))];
  };
  return { objectsFor, objectsForReturning, reportedAnnotations: [upgradeReport.key] };
};
