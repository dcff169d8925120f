/** `bramble mqtt`: the backlogs of MqttBridges, and their live messages. */

import type { Command } from "commander";
import { ApiError } from "#api/api-error.ts";
import type { CliActions, CliContext, FleetConnection } from "#cli/cli-actions.ts";
import { namespacedCommand, type PlaceFlags } from "#cli/objects/object-options.ts";
import { selectOverview, withNamespaceFallback } from "#cli/objects/with-share.ts";
import { formatOption, resultOption } from "#cli/output.ts";
import { ApiClient } from "#client/api-client.ts";
import { successBody } from "#client/reply.ts";
import { UsageError } from "#lib/errors.ts";
import { type Overview, overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import { listBoardSummaries, mqttBridgeResource } from "../contract/mqtt-bridge.ts";
import { formatMessagesPath, formatWatchLine, readWatchLines } from "../contract/watched-message.ts";
import { formatBridgeTable, listBridgeFacts } from "./bridge-table.ts";

interface WatchFlags extends PlaceFlags {
  readonly board?: string;
  readonly topic: string;
}

export function addMqttCommands(program: Command, actions: CliActions, io: CliContext): void {
  const mqtt = program.command("mqtt").description("show the backlogs and the live messages of MqttBridges");
  namespacedCommand(mqtt.command("status").description("show each board's backlog, drops and last error"))
    .addOption(formatOption())
    .action(async (flags: PlaceFlags) => {
      const fleet = await withNamespaceFallback(actions).connect(flags);
      const { bridges = [] } = selectOverview(await readBridges(fleet, flags), flags, io);
      await io.show({
        text: bridges.length === 0 ? "No MqttBridge runs on a board.\n" : formatBridgeTable(bridges, io.nowMs()),
        items: listBridgeFacts(bridges),
        json: bridges,
      });
      for (const { node, name, time, isOffline } of bridges)
        if (isOffline) io.err(`Warning: ${node} is offline, so the figures of ${name} are those of ${time}\n`);
    });
  namespacedCommand(mqtt.command("watch").description("show the messages that pass through a bridge on one board"))
    .argument("<bridge>")
    .option("--board <name>", "the board; needed if the bridge runs on several")
    .option("--topic <filter>", "show only these topics, as the pods see them", "#")
    .addOption(resultOption())
    .action(async (name: string, flags: WatchFlags) => watchMessages(await actions.connect(flags), name, flags, io));
}

export async function readOverview({ api }: FleetConnection): Promise<Overview> {
  return overviewSchema.parse(successBody(await api.request({ method: "GET", path: overviewPath })));
}

/** The live figures need rights to pods and claims. Without those, the bridges' own status has the reported figures. */
async function readBridges(fleet: FleetConnection, { namespace = fleet.namespace }: PlaceFlags): Promise<Overview> {
  try {
    return await readOverview(fleet);
  } catch (thrown) {
    if (!(thrown instanceof ApiError && thrown.reason === "Forbidden")) throw thrown;
    const { items } = await new ApiClient(fleet.api).list(mqttBridgeResource, { namespace });
    return { namespace, applications: [], attention: [], claims: [], bridges: items.flatMap(listBoardSummaries) };
  }
}

/** Prints messages until the user interrupts the command. Throws `UsageError` if the stream ends before that. */
async function watchMessages(fleet: FleetConnection, name: string, flags: WatchFlags, io: CliContext): Promise<void> {
  const { namespace = fleet.namespace, board, topic } = flags;
  const query = { topic, ...(board !== undefined && { board }) };
  for await (const line of readWatchLines(fleet.text(formatMessagesPath(namespace, name), query, io.signal))) {
    if (line.type === "error") throw new UsageError(formatWatchLine(line));
    const text = `${formatWatchLine(line)}\n`;
    if (line.type === "message" || io.wantsData()) await io.show({ text, json: line, isOneLine: true });
    else io.err(text);
  }
  if (!io.signal.aborted) throw new UsageError("the connection to the voter has ended: run the command again");
}
