/** Gives each board that awaits a reboot a Reboot, which brings hours, "not now" and the voters' order. Pure. */
import type { Node } from "#api/kinds/node.ts";
import { rolloutPolicyName } from "#capabilities/rollouts/contract/annotations.ts";
import type { Reboot } from "#capabilities/upgrades/contract/reboot.ts";
import type { BoardSettings } from "../contract/board-settings.ts";
import { settingsReportOf } from "../contract/order.ts";
import { isConnected } from "./judge-board.ts";

export interface RebootsPlan {
  readonly create: readonly Reboot[];
  readonly remove: readonly Reboot[];
}

export function rebootName(board: string): string {
  return `settings.${board}`;
}

export function planReboots(
  objects: readonly BoardSettings[],
  nodes: Iterable<Node>,
  reboots: readonly Reboot[],
): RebootsPlan {
  const wanted = Array.from(nodes).flatMap((node) => findWantedReboot(node, objects) ?? []);
  const has = (list: readonly Reboot[], { metadata }: Reboot) =>
    list.some((each) => each.metadata.name === metadata.name);
  const isOver = (reboot: Reboot) => {
    const state = reboot.status.boards?.[0]?.state;
    if (state === "Rebooting" || state === "Missing") return false;
    return state === "Done" || state === "Skipped" || !has(wanted, reboot);
  };
  const own = reboots.filter(({ metadata }) => metadata.ownerReferences?.some(({ kind }) => kind === "BoardSettings"));
  return { create: wanted.filter((reboot) => !has(reboots, reboot)), remove: own.filter(isOver) };
}

/** The answer names a boot, so the first reboot makes it void. */
function findWantedReboot(node: Node, objects: readonly BoardSettings[]): Reboot | undefined {
  const answer = settingsReportOf(node).answers.find(({ state }) => state === "AwaitingReboot");
  if (answer === undefined || answer.bootID !== node.status.nodeInfo.bootID || !isConnected(node)) return undefined;
  const object = objects.find(
    ({ metadata, status }) => metadata.uid === answer.uid && status.version === answer.version,
  );
  // The boards of a stage reboot one by one, so the first that goes back spares the others.
  if (object === undefined || object.status.phase === "Halted") return undefined;
  const { apiVersion, kind, metadata } = object;
  return {
    apiVersion,
    kind: "Reboot",
    metadata: {
      name: rebootName(node.metadata.name),
      ownerReferences: [{ apiVersion, kind, name: metadata.name, uid: answer.uid }],
    },
    spec: { nodeNames: [node.metadata.name], policy: rolloutPolicyName(object) },
    status: {},
  };
}
