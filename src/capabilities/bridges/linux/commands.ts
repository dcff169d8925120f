/** The commands of bridges, and their steps in `status`, `boards remove`, `reset`, `leave` and `uninstall`. */

import { Option } from "commander";
import type { CommandSet } from "#cli/command-set.ts";
import type { BridgeActions } from "../cli/bridge-actions.ts";
import { formatBridgeTable, listBridgeFacts } from "../cli/bridge-table.ts";
import { addMqttCommands } from "../cli/mqtt-commands.ts";
import { checkBacklogsBeforeRemoval, checkLocalBacklogs } from "../cli/protect-backlogs.ts";

const createDropOption = () =>
  new Option("--drop-backlog", "give up the messages that the board's MqttBridges have not sent").default(false);

export const bridgeCommands: CommandSet<BridgeActions> = {
  actions: {
    readLocalBridges: async (dataDir) => (await import("./monitor/local-summaries.ts")).readLocalBridges(dataDir),
  },
  extend: (actions, io) => ({
    commands: { afterTelemetry: (program) => addMqttCommands(program, actions, io) },
    beforeBoardRemoval: {
      option: createDropOption(),
      async run({ fleet, board }, flags) {
        if (!flags["dropBacklog"] && !flags["stolen"]) await checkBacklogsBeforeRemoval(fleet, board, io);
      },
    },
    beforeDataDeletion: {
      option: createDropOption(),
      async run({ dataDir }, flags) {
        if (!flags["dropBacklog"]) checkLocalBacklogs(await actions.readLocalBridges(dataDir));
      },
    },
    async boardStatusSection(dataDir) {
      // `bramble status` itself reports a data directory that the user cannot read.
      const bridges = await actions.readLocalBridges(dataDir).catch(() => []);
      const entries = bridges.flatMap(({ namespace, name, summary }) =>
        summary === undefined ? [] : { ...summary, namespace, name, node: "this one" },
      );
      return {
        text: entries.length === 0 ? "" : formatBridgeTable(entries),
        tables: { bridges: listBridgeFacts(entries) },
      };
    },
  }),
};
