/** Generates the man pages from the program's own help: `bramble(1)`, and a page for each of its commands. */
import type { Command } from "commander";
import { programOfBramble } from "#test/support/cli/bramble-command.ts";
import { argumentUsage, capitalize, fullName, listRunnable, optionText } from "../command-help.ts";

/** Returns the pages in roff by their file names, such as `bramble-volume.1`. */
export function manPages(version: string, date: Date): ReadonlyMap<string, string> {
  const program = programOfBramble();
  const commands = program
    .createHelp()
    .visibleCommands(program)
    .filter((command) => command.name() !== "help");
  const page = (command: Command, body: readonly string[]): [string, string] => {
    const name = pageName(command);
    const title = `.TH ${name.toUpperCase()} 1 ${date.toISOString().slice(0, 10)} "Bramble ${version}"`;
    const summary = `${escapeText(name)} \\- ${escapeText(command.description())}`;
    return [`${name}.1`, [title, ".SH NAME", summary, ...body, ""].join("\n")];
  };
  return new Map([
    page(program, [
      ".SH SYNOPSIS",
      ".B bramble",
      "<command> [options]",
      ".SH COMMANDS",
      ...commands.flatMap((command) => listItem(`${pageName(command)}(1)`, command.description())),
    ]),
    ...commands.map((command) =>
      page(command, [
        ".SH USAGE",
        ...listRunnable(command).flatMap(describeCommand),
        ".SH SEE ALSO",
        ".BR bramble (1)",
      ]),
    ),
  ]);
}

function pageName(command: Command): string {
  return fullName(command).replaceAll(" ", "-");
}

function describeCommand(command: Command): readonly string[] {
  const args = command.registeredArguments;
  const options = command.options.filter(({ hidden }) => !hidden);
  const usage = [fullName(command), ...args.map(argumentUsage), ...(options.length > 0 ? ["[options]"] : [])];
  return [
    ".SS",
    escapeText(usage.join(" ")),
    escapeText(`${capitalize(command.description())}.`),
    ...args.flatMap((each) => (each.description === "" ? [] : listItem(argumentUsage(each), each.description))),
    ...options.flatMap((option) => listItem(option.flags, optionText(option))),
  ];
}

function listItem(term: string, text: string): readonly string[] {
  return [".TP", `\\fB${escapeText(term)}\\fR`, escapeText(text)];
}

/** Makes one line of roff text. Hyphens and quotes stay ASCII, so that options can be copied from the page. */
function escapeText(text: string): string {
  return text
    .replace(/\s+/g, " ")
    .replaceAll("\\", "\\e")
    .replaceAll("-", "\\-")
    .replaceAll("'", "\\(aq")
    .replaceAll("`", "\\(ga")
    .replace(/[^ -~]/gu, (letter) => `\\[u${letter.codePointAt(0)?.toString(16).toUpperCase().padStart(4, "0")}]`)
    .replace(/^\./, "\\&.");
}
