/** Registers the commands that change a part of an object: `set`, `edit` and `patch`. */

import { type Command, Option } from "commander";
import type { CliActions } from "../../cli-actions.ts";
import { refuseCommand } from "../../mistyped-commands.ts";
import { type ApplicationCommands, parseApplications, yesOption } from "../application-words.ts";
import {
  dryRunOption,
  type Flags,
  namespacedCommand,
  type Open,
  outputOption,
  selectorOption,
} from "../object-options.ts";
import { collectValues } from "../object-values.ts";
import { parseTarget } from "../targets.ts";
import type { PatchFlags } from "./patch-command.ts";
import type { SetEnvFlags, SetFlags } from "./set-commands.ts";

export function addEditingCommands(program: Command, open: Open): void {
  const set = program.command("set").description("change a workload's images or variables");
  set.on("command:*", ([word = ""]: string[]) => refuseCommand(set, word));
  const addSetCommand = (name: string, description: string) =>
    namespacedCommand(set.command(name).description(description))
      .addOption(selectorOption())
      .option("--all", "all objects of the kind", false)
      .addOption(dryRunOption())
      .addOption(outputOption());
  addSetCommand("image", "change the images of a workload's containers")
    .argument("<words...>", "objects or app/NAME, then CONTAINER=IMAGE; the container * stands for all")
    .action(async (words: string[], flags: Flags & SetFlags) =>
      (await import("./set-commands.ts")).setImages(await open(flags), words, flags),
    );
  addSetCommand("env", "set a workload's variables with NAME=VALUE, or remove them with NAME-")
    .argument("<words...>", "objects or app/NAME, then changes")
    .option("-e, --env <change>", "one more change; may be repeated", collectValues)
    .option(
      "-c, --containers <name>",
      "only the containers with this name, in which * stands for any text; by default all",
    )
    .option("--from <object>", "refer to each key of configmap/NAME or secret/NAME")
    .option("--keys <keys>", "with --from: only these keys, separated by commas")
    .option("--prefix <text>", "begin each variable's name with this text", "")
    .option("--list", "show the variables, and change nothing", false)
    .action(async (words: string[], flags: Flags & SetEnvFlags) =>
      (await import("./set-commands.ts")).setVariables(await open(flags), words, flags),
    );
  namespacedCommand(program.command("patch").description("change some fields of an object"))
    .argument("<object...>", "as in service/web; app/NAME is the workload of an application")
    .requiredOption("-p, --patch <text>", "the patch, in JSON or YAML")
    .addOption(
      new Option("--type <type>", "the patch's format").choices(["strategic", "merge", "json"]).default("strategic"),
    )
    .addOption(dryRunOption())
    .addOption(outputOption())
    .action(async (words: string[], flags: Flags & PatchFlags) =>
      (await import("./patch-command.ts")).patchObject(await open(flags), words, flags),
    );
}

export function addEditCommand(
  program: Command,
  actions: CliActions,
  open: Open,
  applications?: ApplicationCommands,
): void {
  namespacedCommand(program.command("edit").description("change an object in the editor that EDITOR names"))
    .argument("<object...>", "as in deployment/web; app/NAME opens an application's Compose file")
    .addOption(yesOption())
    .action(async (words: string[], flags: Flags) => {
      const session = await open(flags);
      const named = parseApplications(session, words, flags);
      if (named && applications) return applications.edit(named, actions);
      await (await import("./edit-command.ts")).editTarget(session, parseTarget(session.kinds, words), actions);
    });
}
