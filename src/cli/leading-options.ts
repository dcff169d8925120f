/** As with kubectl, the options that choose a fleet or a namespace may stand before the command. */
import type { Command } from "commander";

const leadingOption = /^(--kubeconfig|--context|--namespace)(=|$)|^-n$/;

/** Moves a leading `--kubeconfig`, `--context` or `--namespace` behind the command's name, where it is parsed. */
export function moveLeadingOptions(program: Command, args: readonly string[]): readonly string[] {
  let count = 0;
  while (leadingOption.test(args[count] ?? "")) count += args[count]?.includes("=") ? 1 : 2;
  const rest = args.slice(count);
  // Move the options after the command, or at least after the first word, so that an unknown command is reported first.
  const at = Math.max(countCommandWords(program, rest), 1);
  return [...rest.slice(0, at), ...args.slice(0, count), ...rest.slice(at)];
}

function countCommandWords(parent: Command, [word = "", ...rest]: readonly string[]): number {
  const command = parent.commands.find((each) => each.name() === word || each.aliases().includes(word));
  return command === undefined ? 0 : 1 + countCommandWords(command, rest);
}
