/** Registers `bramble drain`. */

import { type Command, Option } from "commander";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { type Flags, graceOption, sessionOpener } from "#cli/objects/object-options.ts";
import { optionalDuration } from "#cli/objects/object-values.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { type DrainFlags, drainBoard } from "./drain-board.ts";

export function addDrainCommand(program: Command, actions: CliActions, io: CliContext): void {
  const open = sessionOpener(actions, io);
  addConnectionOptions(
    program
      .command("drain")
      .description("move a board's workloads to other boards, and stop scheduling new pods on it"),
  )
    .argument("<board>")
    .option("--ignore-daemonsets", "leave pods of DaemonSets on the board", false)
    .option("--delete-emptydir-data", "also evict pods with emptyDir volumes, whose data is lost", false)
    .option("--force", "also evict pods that no controller recreates", false)
    .option(
      "--leave-claims",
      "do not move the board's claims along with their pods: those pods wait for this board",
      false,
    )
    .addOption(graceOption())
    .addOption(
      new Option("--timeout <duration>", "give up after this long, as in 90s")
        .default(0)
        .argParser(optionalDuration("--timeout")),
    )
    .action(async (board: string, flags: Flags & DrainFlags) => drainBoard(await open(flags), board, flags));
}
