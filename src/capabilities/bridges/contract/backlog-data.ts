/** The backlogs of bridges as data on boards: a drain names them, and the trash gives them back. */
import { ApiError } from "#api/api-error.ts";
import { declaresFeature } from "#api/declared-features.ts";
import type { Node } from "#api/kinds/node.ts";
import type { DataLeft } from "#api/kinds/node-drain.ts";
import { list, type RequestSession } from "#api/typed-requests.ts";
import type { OtherData } from "#capabilities/volumes/contract/volume-additions.ts";
import { describeBacklog } from "#protocol/telemetry/data-losses.ts";
import { bridgesReport, isTrashedBacklog, parseBridgeId } from "./bridge-order.ts";
import { listBoardSummaries, type MqttBridge, mqttBridgeResource } from "./mqtt-bridge.ts";

export const backlogData: OtherData = {
  listLeft: async (session, node, drain) => listBacklogsLeft(await listBridges(session), node, drain),
  findUnanswered: (node, drain) =>
    listAskedBridges(node).some((entry) => entry.drain?.id !== drain) ? "the backlogs of its bridges" : undefined,
  ownsTrashEntry: (entry) => isTrashedBacklog(entry),
  restore: async (...given) => (await import("./restore-backlog.ts")).restoreBacklog(...given),
};

/** Voters of the first releases have no bridges, and a user may drain without the right to see them. */
function listBridges(session: RequestSession): Promise<readonly MqttBridge[]> {
  return list(session, mqttBridgeResource).catch((thrown: unknown) => {
    if (thrown instanceof ApiError && (thrown.reason === "NotFound" || thrown.reason === "Forbidden")) return [];
    throw thrown;
  });
}

/** Lists the bridges that the board reports on in its answer to a drain. An earlier release gives none. */
function listAskedBridges(node: Node) {
  const entries = declaresFeature(node, "NamedAnswers") ? bridgesReport.read(node).value : undefined;
  return entries?.filter(({ isIdle }) => !isIdle) ?? [];
}

/** Gives no count, because the stored one may be old. A status shows a backlog only once that is some seconds old. */
function listBacklogsLeft(bridges: readonly MqttBridge[], node: Node, drain: string | undefined): readonly DataLeft[] {
  const board = node.metadata.name;
  const isCertain = new Map<string, boolean>();
  for (const entry of drain === undefined ? [] : listAskedBridges(node)) {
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
