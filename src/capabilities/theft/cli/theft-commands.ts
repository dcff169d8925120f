/** `bramble boards remove --stolen`, `bramble boards stolen` and `bramble boards dismiss`. */
import { type Command, Option } from "commander";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import type { CommandSet } from "#cli/command-set.ts";
import { nameParser } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { ApiClient } from "#client/api-client.ts";
import { assert } from "#lib/assert.ts";
import { UsageError } from "#lib/errors.ts";
import type { HoldingFinder } from "../contract/holding.ts";
import { describeThefts, dismissExposures, finishTheftRecord, recordTheft } from "./stolen-boards.ts";

const afterword = `
Open items stay on attention until they are changed or dismissed: see \`bramble boards stolen\` and \`bramble boards dismiss\`.
`;

export function theftCommands(finders: readonly HoldingFinder[]): CommandSet {
  return {
    extend: (actions, io) => ({
      commands: { afterSnapshot: (program) => addCommands(program, actions, io) },
      beforeBoardRemoval: {
        option: new Option("--stolen", "cut the board off at once, and list the Secrets and data that it had").default(
          false,
        ),
        async run({ fleet, board }, flags) {
          if (flags["stolen"]) await recordTheft(new ApiClient(fleet.api), board, finders);
        },
      },
      async afterBoardRemoval({ fleet, board }, flags) {
        if (!flags["stolen"]) return;
        const client = new ApiClient(fleet.api);
        await finishTheftRecord(client, board, finders);
        const text = `\n${(await describeThefts(client, board)).text}${afterword}`;
        io.out(text);
      },
    }),
  };
}

function addCommands(program: Command, actions: CliActions, io: CliContext): void {
  const boards = program.commands.find((command) => command.name() === "boards");
  assert(boards !== undefined, "`bramble boards` is registered before `bramble snapshot`");
  const connect = async (flags: AdministratorFiles) => new ApiClient((await actions.connect(flags)).api);
  addConnectionOptions(boards.command("stolen").description("show what stolen boards had, and what is left to replace"))
    .argument("[node]", "the board's name; all by default", nameParser("the name"))
    .addOption(formatOption())
    .action(async (board: string | undefined, flags: AdministratorFiles) =>
      io.show(await describeThefts(await connect(flags), board)),
    );
  addConnectionOptions(boards.command("dismiss").description("take items of a stolen board off the list"))
    .argument("<node>", "the board's name", nameParser("the name"))
    .argument("[items...]", "as `bramble boards stolen` shows them")
    .option("--all", "dismiss all of its items, apart from the fleet's keys and passwords of backups", false)
    .action(async (board: string, ids: readonly string[], flags: AdministratorFiles & { all: boolean }) => {
      if (flags.all === ids.length > 0) throw new UsageError("give either the items to dismiss, or --all");
      const open = await dismissExposures(await connect(flags), board, flags.all ? "all" : ids);
      io.out(
        open.length === 0 ? `nothing of ${board} is left on the list\n` : `open items of ${board}: ${open.length}\n`,
      );
      for (const { id, advice } of open.filter((each) => flags.all || ids.includes(each.id)))
        io.err(
          `warning: ${id} stays on the list. ${advice} To accept the risk instead: bramble boards dismiss ${board} ${id}\n`,
        );
    });
}
