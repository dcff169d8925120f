/** Registers the commands about the program itself: completion, version and help. */

import { Argument, type Command } from "commander";
import { listFacts } from "./answer.ts";
import type { CliContext } from "./cli-actions.ts";
import { refuseCommand } from "./mistyped-commands.ts";
import { completionScript, parseShell, type Shell, shells } from "./objects/completion.ts";
import { formatOption } from "./output.ts";

export function addProgramCommands(program: Command, io: CliContext): void {
  program
    .command("completion")
    .description("print a script that lets a shell complete commands with Tab")
    .addArgument(new Argument("<shell>", "which shell").choices(shells).argParser(parseShell))
    .action((shell: Shell) => io.out(completionScript(program, shell)));
  const version = `bramble ${io.version}`;
  program
    .version(version, "-V, --version", "print the version")
    .command("version")
    .description("print the version")
    .addOption(formatOption())
    .action(() => io.show({ text: `${version}\n`, items: listFacts([io], "version") }));
  program
    .command("help")
    .description("show how a command is used")
    .argument("[command...]", "as in `bramble help token create`")
    .option("--all", "describe every command, instead of the everyday ones", false)
    .action((words: readonly string[], { all }: { readonly all: boolean }) => {
      if (all) program.configureHelp({});
      findCommand(program, words).outputHelp();
    });
}

/** Finds the subcommand that the words name. Throws `UsageError` if there is none. */
export function findCommand(program: Command, words: readonly string[]): Command {
  let command = program;
  for (const word of words) {
    const next = command.commands.find((each) => each.name() === word || each.aliases().includes(word));
    // After a command without subcommands, the remaining words are its arguments.
    if (next === undefined && command.commands.length === 0) break;
    command = next ?? refuseCommand(command, word);
  }
  return command;
}
