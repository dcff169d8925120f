/** Registers `bramble boards waiting`, `approve` and `deny`. */
import type { Command } from "commander";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { nameParser } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import type { ApproveFlags } from "./waiting-boards.ts";

const load = () => import("./waiting-boards.ts");

export function addApprovalCommands(boards: Command, actions: CliActions, io: CliContext): void {
  addConnectionOptions(boards.command("waiting").description("show the boards that wait for approval"))
    .addOption(formatOption())
    .action(async (flags: AdministratorFiles) => (await load()).showWaitingBoards(await actions.connect(flags), io));
  addConnectionOptions(boards.command("approve").description("let a waiting board join, or replace a dead board"))
    .argument("<id>", "its ID or serial number, as `bramble boards waiting` shows them")
    .option("--name <name>", "its name in the fleet; by default the one that it suggests", nameParser("--name"))
    .option("--site <site>", "its site, which becomes the label bramble.io/site")
    .option("--label <key=value>", "a label for it; may be repeated", (text, given: string[] = []) => [...given, text])
    .option("--replaces <board>", "take this board's name, labels, values and pins", nameParser("--replaces"))
    .option("--no-wait", "do not wait until it has joined")
    .action(async (reference: string, flags: AdministratorFiles & ApproveFlags) =>
      (await load()).approveBoard(await actions.connect(flags), reference, flags, io),
    );
  addConnectionOptions(boards.command("deny").description("refuse waiting boards"))
    .argument("[id...]", "their IDs or serial numbers")
    .option("--all", "all boards that wait and are not approved", false)
    .action(async (references: readonly string[], flags: AdministratorFiles & { readonly all: boolean }) => {
      if (flags.all === references.length > 0) throw new UsageError("give either the IDs of boards, or --all");
      await (await load()).denyBoards(await actions.connect(flags), flags.all ? "all" : references, io);
    });
}
