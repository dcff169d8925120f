/** The orders about upgrades, keys and reboots in each board's slice. A fleet without these kinds computes nothing here. */
import { loadedImageResource } from "../../api/kinds/bramble/loaded-image.ts";
import { choosesBoard, rebootResource } from "../../api/kinds/bramble/reboot.ts";
import { releaseTrustResource } from "../../api/kinds/bramble/release-trust.ts";
import { type Upgrade, upgradeResource } from "../../api/kinds/bramble/upgrade.ts";
import type { UpgradeBoard } from "../../api/kinds/bramble/upgrade-status.ts";
import { nodeResource } from "../../api/kinds/node.ts";
import { loadedImageName } from "../../api/rules/images/pod-images.ts";
import {
  isReleaseImage,
  orderId,
  type RebootOrder,
  releaseImageOf,
  type TrustOrder,
  type UpgradeOrder,
  upgradeName,
} from "../../api/rules/upgrade/orders.ts";
import type { SharedInformers } from "../../client/shared-informers.ts";
import { contentVersion } from "../../lib/content-version.ts";
import { memoize } from "../../lib/memoize.ts";
import type { SliceObject } from "../../protocol/board-link.ts";
import { imageForKeeper } from "../images/image-source.ts";

const boardsOf = memoize(({ status }: Upgrade) => new Map(status.boards?.map((board) => [board.name, board])));

function sliceObject(kind: string, name: string, spec: object, resourceVersion = contentVersion(spec)): SliceObject {
  return { apiVersion: "bramble.io/v1", kind, metadata: { name, resourceVersion }, spec };
}

/** Of the status alone: a board must not act on a change of the spec before the leader has. */
function orderOf({ metadata, spec, status }: Upgrade, { step, order }: UpgradeBoard): readonly SliceObject[] {
  if (step === undefined) return [];
  const { target, version, list, signature, files = [] } = spec;
  const [id, isBack] = [orderId(metadata.uid, order), status.back ?? false];
  const round = `${metadata.uid}/${status.attempt}${isBack ? "/back" : ""}`;
  const blobs = files.map(({ name, layer }) => ({ name, digest: layer.digest }));
  const given: UpgradeOrder = { id, round, step, isBack, target, version, list, signature, blobs };
  return [sliceObject("Upgrade", metadata.name, given, id)];
}

export function upgradeSource(
  informers: SharedInformers,
  touchAll: () => void,
): (board: string) => readonly SliceObject[] {
  const upgrades = informers.for(upgradeResource);
  const trusts = informers.for(releaseTrustResource);
  const reboots = informers.for(rebootResource);
  const images = informers.for(loadedImageResource);
  const nodes = informers.for(nodeResource);
  for (const informer of [upgrades, trusts, reboots]) informer.onChange(touchAll);
  images.onChange(({ object }) => {
    if (isReleaseImage(object.spec.image)) touchAll();
  });

  /** A board fetches its file by keeping the image that carries it. */
  function fileOf({ spec }: Upgrade, { name, step = "check", file }: UpgradeBoard): readonly SliceObject[] {
    const own = step === "check" ? undefined : spec.files?.find((each) => each.name === file);
    const image = own && images.cache.get(loadedImageName(releaseImageOf(own)));
    return image === undefined ? [] : [imageForKeeper(image, name)];
  }

  function rebootOf(board: string): readonly SliceObject[] {
    const node = nodes.cache.get(board);
    const all = [...reboots.cache.values()];
    const isWatched = all.some((reboot) => reboot.spec.whenRequired && node && choosesBoard(reboot, node));
    const own = all.flatMap(({ status }) => status.boards ?? []).find(({ name, ordered }) => name === board && ordered);
    const order: RebootOrder = { isWatched, ...(own && { bootID: own.bootID }) };
    return isWatched || own ? [sliceObject("Reboot", board, order)] : [];
  }

  return (board) => {
    if (upgrades.cache.size + trusts.cache.size + reboots.cache.size === 0) return [];
    const trust: TrustOrder | undefined = trusts.cache.get(upgradeName)?.spec;
    const orders = [...upgrades.cache.values()].flatMap((upgrade) => {
      const own = boardsOf(upgrade).get(board);
      return own === undefined ? [] : [...orderOf(upgrade, own), ...fileOf(upgrade, own)];
    });
    return [...(trust ? [sliceObject("ReleaseTrust", upgradeName, trust)] : []), ...orders, ...rebootOf(board)];
  };
}
