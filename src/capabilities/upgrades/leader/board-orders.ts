/** Builds the slice objects that carry the leader's orders about upgrades, keys and reboots. Pure. */

import type { Node } from "#api/kinds/node.ts";
import { contentVersion } from "#lib/content-version.ts";
import { memoize } from "#lib/memoize.ts";
import type { SliceObject } from "#protocol/board-link.ts";
import { rebootSelectsBoard } from "../contract/chooses-board.ts";
import { orderId, type RebootOrder, type TrustOrder, type UpgradeOrder } from "../contract/orders.ts";
import type { Reboot } from "../contract/reboot.ts";
import type { ReleaseTrust } from "../contract/release-trust.ts";
import type { Upgrade, UpgradeFile } from "../contract/upgrade.ts";
import { isBoardWatched } from "../contract/upgrade-status.ts";

export interface OrderSources {
  readonly upgrades: readonly Upgrade[];
  readonly trusts: readonly ReleaseTrust[];
  readonly reboots: readonly Reboot[];
}

const boardStatusByName = memoize(({ status }: Upgrade) => new Map(status.boards?.map((board) => [board.name, board])));

export function buildBoardOrders(node: Node, { upgrades, trusts, reboots }: OrderSources): readonly SliceObject[] {
  return [
    ...trusts.map(({ metadata, spec }) => buildSliceObject("ReleaseTrust", metadata.name, spec satisfies TrustOrder)),
    ...upgrades.flatMap((upgrade) => buildUpgradeOrder(upgrade, node.metadata.name) ?? []),
    ...(buildRebootOrder(reboots, node) ?? []),
  ];
}

/** The release file that the board must fetch or keep. */
export function fileToKeep(upgrade: Upgrade, board: string): UpgradeFile | undefined {
  const { step = "check", file } = boardStatusByName(upgrade).get(board) ?? {};
  return step === "check" || upgrade.spec.back ? undefined : upgrade.spec.files?.find(({ name }) => name === file);
}

/** Builds a board's order from the status, so that no board acts on a spec change before the leader processes it. */
function buildUpgradeOrder(upgrade: Upgrade, board: string): SliceObject | undefined {
  const { metadata, spec, status } = upgrade;
  const { step, stage, order = 0 } = boardStatusByName(upgrade).get(board) ?? {};
  if (step === undefined) return undefined;
  const { target, version, list, signature, files = [] } = spec;
  const id = orderId(metadata.uid, order);
  const isBack = status.back ?? false;
  const round = `${metadata.uid}/${status.attempt}${isBack ? "/back" : ""}`;
  const blobs = files.map(({ name, layer }) => ({ name, digest: layer.digest }));
  const isWatched = isBoardWatched(status, stage);
  // No container delays going back.
  const asksPods = step !== "check" && !isBack && !spec.evenIfBusy?.includes(board);
  const given: UpgradeOrder = { id, round, step, isBack, isWatched, asksPods, target, version, list, signature, blobs };
  return buildSliceObject(
    "Upgrade",
    metadata.name,
    given,
    `${id}${isWatched ? "/watched" : ""}${asksPods ? "/asks" : ""}`,
  );
}

function buildRebootOrder(reboots: readonly Reboot[], node: Node): [SliceObject] | undefined {
  const board = node.metadata.name;
  const isWatched = reboots.some((reboot) => reboot.spec.whenRequired && rebootSelectsBoard(reboot, node));
  const pending = reboots.flatMap(({ metadata, status }) =>
    (status.boards ?? [])
      .filter(({ name, ordered, busy }) => name === board && (ordered || busy))
      .map((own) => ({ ...own, round: `${metadata.uid}/${own.bootID}` })),
  );
  const own = pending.find(({ ordered }) => ordered);
  const isForced = reboots.some(({ spec }) => spec.evenIfBusy?.includes(node.status.nodeInfo.bootID ?? ""));
  const round = isForced ? undefined : (own ?? pending[0])?.round;
  const order: RebootOrder = { isWatched, ...(own && { bootID: own.bootID }), ...(round && { round }) };
  return isWatched || pending.length > 0 ? [buildSliceObject("Reboot", board, order)] : undefined;
}

function buildSliceObject(
  kind: string,
  name: string,
  spec: object,
  resourceVersion = contentVersion(spec),
): SliceObject {
  return { apiVersion: "bramble.io/v1", kind, metadata: { name, resourceVersion }, spec };
}
