/** Generates the reference of the command line from the program's own help, as Markdown. */
import type { Command } from "commander";
import { programOfBramble } from "../src/cli/testing/bramble-command.ts";
import { argumentUsage, capitalize, fullName, listRunnable, optionText } from "./command-help.ts";

/** `docs/command-line.md`. */
export function commandLineDocument(): string {
  const program = programOfBramble();
  const commands = listRunnable(program);
  const contents = commands.map((command) => `- [\`${fullName(command)}\`](#${anchorOf(command)}): ${textOf(command)}`);
  return `${[
    "# The command line",
    "`bramble help <command>` prints the same text.\n" +
      "This page is generated from the program by `node scripts/command-line-docs.ts`.",
    contents.join("\n"),
    ...commands.flatMap(sectionOf),
  ].join("\n\n")}\n`;
}

function sectionOf(command: Command): readonly string[] {
  const usage = [fullName(command), ...command.registeredArguments.map(argumentUsage)].join(" ");
  const args = command.registeredArguments.filter(({ description }) => description !== "");
  const options = command.options.filter(({ hidden }) => !hidden);
  return [
    `## ${fullName(command)}`,
    `${capitalize(textOf(command))}.`,
    `\`\`\`\n${usage}${options.length > 0 ? " [options]" : ""}\n\`\`\``,
    ...(args.length === 0
      ? []
      : [
          table(
            "argument",
            args.map((argument) => [argumentUsage(argument), argument.description]),
          ),
        ]),
    ...(options.length === 0
      ? []
      : [
          table(
            "option",
            options.map((option) => [option.flags, optionText(option)]),
          ),
        ]),
  ];
}

/** As GitHub makes it of a heading. */
function anchorOf(command: Command): string {
  return fullName(command).toLowerCase().replaceAll(" ", "-");
}

function textOf(command: Command): string {
  return command.description();
}

function table(what: string, rows: readonly (readonly [string, string])[]): string {
  const lines = rows.map(([name, text]) => `| \`${name}\` | ${text.replaceAll("|", "\\|")} |`);
  return [`| ${what} | |`, "|---|---|", ...lines].join("\n");
}
