import type { Node } from "#api/kinds/node.ts";
import type { DataLeft } from "#api/kinds/node-drain.ts";
import { list } from "#api/typed-requests.ts";
import type { OtherData } from "#capabilities/volumes/contract/volume-additions.ts";
import { describeBacklog } from "#protocol/telemetry/data-losses.ts";
import { bridgesReport, isTrashedBacklog, parseBridgeId } from "./bridge-order.ts";
import { listBoardSummaries, type MqttBridge, mqttBridgeResource } from "./mqtt-bridge.ts";

export const backlogData: OtherData = {
  listLeft: async (session, node, drain) => listBacklogsLeft(await list(session, mqttBridgeResource), node, drain),
  findUnanswered: (node, drain) =>
    listAskedBridges(node).some((entry) => entry.drain?.id !== drain) ? "the backlogs of its bridges" : undefined,
  ownsTrashEntry: (entry) => isTrashedBacklog(entry),
  restore: async (...given) => (await import("./restore-backlog.ts")).restoreBacklog(...given),
};

/** Lists the bridges that the board reports on in its answer to a drain. */
function listAskedBridges(node: Node) {
  return bridgesReport.read(node).value?.filter(({ isIdle }) => !isIdle) ?? [];
}

/** Gives no count, because the stored one may be old. A status shows a backlog only once that is some seconds old. */
function listBacklogsLeft(bridges: readonly MqttBridge[], node: Node, drain: string): readonly DataLeft[] {
  const board = node.metadata.name;
  const isCertain = new Map<string, boolean>();
  for (const entry of listAskedBridges(node)) {
    const { namespace, name } = parseBridgeId(entry.id);
    const answer = entry.drain?.id === drain ? entry.drain : undefined;
    if (answer?.hasBacklog !== false) isCertain.set(`${namespace}/${name}`, answer !== undefined);
  }
  for (const entry of bridges.flatMap(listBoardSummaries))
    if (entry.node === board && describeBacklog(entry) !== undefined)
      isCertain.set(`${entry.namespace}/${entry.name}`, !entry.isOffline);
  return Array.from(isCertain, ([bridge, isSure]) => ({
    type: "Backlog",
    message: `the MqttBridge ${bridge} ${isSure ? "has" : "may have"} unsent messages on ${board}: let the board run until \`bramble mqtt status\` shows none`,
  }));
}
