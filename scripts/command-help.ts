/** The parts of the commands' help that the reference and the man pages share. */
import type { Argument, Command, Option } from "commander";

/** Lists the commands that can be run: those without subcommands, and groups that have options of their own. */
export function listRunnable(command: Command): readonly Command[] {
  const below = command.commands.filter((each) => each.name() !== "help");
  const hasOwnOptions = command.parent !== null && command.options.length > 0;
  return [...(below.length === 0 || hasOwnOptions ? [command] : []), ...below.flatMap(listRunnable)];
}

export function fullName(command: Command): string {
  return command.parent === null ? command.name() : `${fullName(command.parent)} ${command.name()}`;
}

export function argumentUsage(argument: Argument): string {
  const name = `${argument.name()}${argument.variadic ? "..." : ""}`;
  return argument.required ? `<${name}>` : `[${name}]`;
}

export function optionText({
  description,
  defaultValue,
  defaultValueDescription,
  envVar,
  argChoices,
  mandatory,
}: Option): string {
  const shown = defaultValueDescription ?? (typeof defaultValue === "boolean" ? undefined : defaultValue);
  const notes = [
    ...(mandatory && shown === undefined ? ["required"] : []),
    ...(argChoices === undefined ? [] : [`one of ${argChoices.join(", ")}`]),
    ...(shown === undefined || (Array.isArray(shown) && shown.length === 0) || shown === ""
      ? []
      : [`default \`${shown}\``]),
    ...(envVar === undefined ? [] : [`or \`${envVar}\` in the environment`]),
  ];
  return notes.length === 0 ? description : `${description} (${notes.join("; ")})`;
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}
