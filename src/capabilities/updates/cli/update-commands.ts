/** Registers `bramble image updates` and `bramble image update`. */
import type { Command } from "commander";
import type { CommandSet } from "#cli/command-set.ts";
import { type Flags, namespacedCommand, type Open, sessionOpener } from "#cli/objects/object-options.ts";
import { formatOption } from "#cli/output.ts";
import { assert } from "#lib/assert.ts";
import type { ListFlags } from "./list-updates.ts";
import type { TakeFlags } from "./take-update.ts";

export const updateCommands: CommandSet = {
  extend: (actions, io) => ({
    commands: { afterToken: (program) => addCommands(program, sessionOpener(actions, io)) },
  }),
};

function addCommands(program: Command, open: Open): void {
  const image = program.commands.find((command) => command.name() === "image");
  assert(image !== undefined, "`bramble image` is registered first");
  namespacedCommand(
    image.command("updates").description("show newer images of workloads with bramble.io/updates"),
    true,
  )
    .option("--check", "ask the registries now, and wait for their answers", false)
    .addOption(formatOption())
    .action(async (flags: Flags & ListFlags) =>
      (await import("./list-updates.ts")).listUpdates(await open(flags), flags),
    );
  namespacedCommand(image.command("update").description("roll out a workload's newer images, except major versions"))
    .argument("<object...>", "as in app/notes or daemonset/web")
    .option("--to <tag>", "take this tag of `bramble image updates`, also if it is a major version")
    .option("-c, --container <name>", "update only this container")
    .option("--without-data", "do not keep the claims' data first, so that an undo cannot return to it", false)
    .action(async (words: string[], flags: Flags & TakeFlags) =>
      (await import("./take-update.ts")).takeUpdate(await open(flags), words, flags),
    );
}
