/** Generates the reference of the command line from the program's own help, as Markdown. Each text stands in it once. */
import type { Command, Option } from "commander";
import { configurationSchema } from "#cli/configuration.ts";
import { programOfBramble } from "#test/support/cli/bramble-command.ts";
import { argumentUsage, capitalize, fullName, listRunnable, optionText } from "./command-help.ts";

/** Most commands take all of these, so the page lists those that do not. */
const fleetFlags = ["--data-dir", "--kubeconfig", "--context"];

/** An option that so many commands share is explained at the top, instead of at the first of them. */
const commonUsesMin = 12;

/** An argument or an option of a command. */
interface Parameter {
  readonly name: string;
  /** Its row in a table, which is equal for all commands that have the same parameter. */
  readonly row: string;
}

/** `docs/command-line.md`. */
export function commandLineDocument(): string {
  const commands = listRunnable(programOfBramble());
  const users = Map.groupBy(
    commands.flatMap((command) => listParameters(command).map(({ row }) => ({ row, command }))),
    ({ row }) => row,
  );
  const commonRows = [...users].filter(([, uses]) => uses.length >= commonUsesMin).map(([row]) => row);
  const explainerOf = ({ row }: Parameter) => (commonRows.includes(row) ? undefined : users.get(row)?.[0]?.command);
  return `${[
    "# The command line",
    "`bramble help <command>` prints the same text, with all options of that command. Here, an option or argument that several\n" +
      "commands share is explained only once, and the others link to it after *Also*.\n" +
      "This page is generated from the program by `node scripts/command-line-docs.ts`.",
    renderContents(commands),
    "## Common options",
    ...renderFleetOptions(commands),
    "Many commands also take some of these:",
    ...renderTable("option", commonRows),
    ...commands.flatMap((command) => renderSection(command, explainerOf)),
  ].join("\n\n")}\n`;
}

/** Links to the first command of each group, in the order of the alphabet. */
function renderContents(commands: readonly Command[]): string {
  const groups = Map.groupBy(commands, (command) => shortName(command).split(" ")[0]);
  const links = [...groups].map(([group, [first]]) => `[\`${group}\`](#${anchorOf(first)})`);
  return links.sort().join("\n");
}

function renderFleetOptions(commands: readonly Command[]): readonly string[] {
  const rows = new Set(commands.flatMap(listFleetOptions).map(renderOptionRow));
  const exceptions = Map.groupBy(
    commands.filter((command) => listFleetOptions(command).length < fleetFlags.length),
    (command) => renderNames(listFleetOptions(command).map(flagOf)),
  );
  return [
    ...renderTable("option", [...rows]),
    "Every command takes these three, except:",
    Array.from(exceptions, ([flags, takers]) => {
      const taken = flags === "" ? "none of them" : `only ${flags}`;
      return `- ${renderNames(takers.map(shortName))} take ${taken}.`;
    }).join("\n"),
  ];
}

/** `explainerOf` returns the command whose section explains a parameter; undefined for a common option. */
function renderSection(
  command: Command,
  explainerOf: (parameter: Parameter) => Command | undefined,
): readonly string[] {
  const byExplainer = Map.groupBy(listParameters(command), explainerOf);
  const own = byExplainer.get(command) ?? [];
  const references = [...byExplainer].filter(([other]) => other !== command).map(renderReference);
  return [
    `## \`${usageOf(command)}\``,
    `${capitalize(command.description())}.`,
    ...(command.options.some((option) => isSetting(command, option))
      ? ["Each key of [the configuration](configuration.md) is an option too, such as `--log-level` for `logLevel`."]
      : []),
    ...renderTable(
      own.every(({ name }) => name.startsWith("-")) ? "option" : "argument",
      own.map(({ row }) => row),
    ),
    ...(references.length > 0 ? [`Also: ${references.join(", ")}.`] : []),
  ];
}

function renderReference([command, parameters]: readonly [Command | undefined, readonly Parameter[]]): string {
  const names = parameters.map(({ name }) => name);
  const isAllOptions = command && names.length > 3 && names.join() === listOwnOptions(command).map(flagOf).join();
  const text = isAllOptions ? `the options of \`${shortName(command)}\`` : renderNames(names);
  return `[${text}](#${anchorOf(command)})`;
}

function usageOf(command: Command): string {
  return [fullName(command), ...command.registeredArguments.map(argumentUsage)].join(" ");
}

/** The anchor of a command's section, as GitHub makes it; without a command, that of the common options. */
function anchorOf(command: Command | undefined): string {
  const heading = command === undefined ? "common options" : usageOf(command);
  return heading.replaceAll(/[^\w -]/g, "").replaceAll(" ", "-");
}

function listParameters(command: Command): readonly Parameter[] {
  const described = command.registeredArguments.filter(({ description }) => description !== "");
  return [
    ...described.map((argument) => {
      const name = argumentUsage(argument);
      return { name, row: renderRow(name, argument.description) };
    }),
    ...listOwnOptions(command).map((option) => ({ name: flagOf(option), row: renderOptionRow(option) })),
  ];
}

function listFleetOptions(command: Command): readonly Option[] {
  return command.options.filter((option) => !option.hidden && fleetFlags.includes(flagOf(option)));
}

function listOwnOptions(command: Command): readonly Option[] {
  return command.options.filter(
    (option) => !option.hidden && !fleetFlags.includes(flagOf(option)) && !isSetting(command, option),
  );
}

/** Whether `docs/configuration.md` explains the option. */
function isSetting(command: Command, option: Option): boolean {
  return shortName(command) === "run" && option.attributeName() in configurationSchema.shape;
}

function flagOf({ long, short }: Option): string {
  return long ?? short ?? "";
}

function shortName(command: Command): string {
  return fullName(command).replace("bramble ", "");
}

function renderNames(names: readonly string[]): string {
  return names.map((name) => `\`${name}\``).join(", ");
}

function renderOptionRow(option: Option): string {
  return renderRow(option.flags, optionText(option));
}

function renderRow(name: string, text: string): string {
  return `| \`${name}\` | ${text.replaceAll("|", "\\|")} |`;
}

/** Returns one block of Markdown, or none without rows. */
function renderTable(heading: string, rows: readonly string[]): readonly string[] {
  return rows.length === 0 ? [] : [[`| ${heading} | |`, "|---|---|", ...rows].join("\n")];
}
