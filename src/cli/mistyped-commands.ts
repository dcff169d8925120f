/** Error messages for unknown and incomplete commands, with a suggestion where there is one. */
import type { Command } from "commander";
import { UsageError } from "#lib/errors.ts";
import { nearestWord } from "#lib/nearest-word.ts";
import { ownValue } from "#lib/own-value.ts";

/** These commands change the board itself, so they are never suggested for a typing mistake. */
const neverProposed = ["init", "join", "reset", "uninstall", "first-boot", "run"];

/** Commands of kubectl that bramble does not have. */
const kubectlCommands = new Set(
  `alpha api-versions attach auth certificate cluster-info debug kustomize options plugin proxy replace taint`.split(
    /\s+/,
  ),
);

/** Words that people know from other tools, with the commands that do the same here. */
const equivalents: Readonly<Record<string, string>> = {
  up: "compose up",
  down: "compose down",
  ps: "get pods",
  shell: "exec -it POD -- sh",
  restart: "rollout restart",
  undo: "rollout undo",
  stop: "suspend app/NAME",
  start: "resume app/NAME",
  deploy: "apply -f FILE",
  nodes: "get boards",
  pods: "get pods",
};

/** Hints for missing arguments; other commands show their usage. */
const examples: Readonly<Record<string, string>> = {
  get: "name a kind of objects, as in `bramble get pods`",
  describe: "name an object, as in `bramble describe pod web-0`",
};

/** Throws the `UsageError` for an unknown command, with a suggestion. */
export function refuseCommand(program: Command, word: string): never {
  if (program.parent === null ? kubectlCommands.has(word) : ["create", "set"].includes(program.name()))
    throw new UsageError(
      `unknown command '${word}': use kubectl (https://kubernetes.io/docs/tasks/tools) with the file that \`bramble kubeconfig --path\` names`,
    );
  const names = program.commands.map((command) => command.name()).filter((name) => !neverProposed.includes(name));
  const equivalent = program.parent === null ? ownValue(equivalents, word) : undefined;
  const nearest = equivalent === undefined ? nearestWord(word, names) : `\`bramble ${equivalent}\``;
  const hint = nearest === undefined ? "see `bramble help`" : `did you mean ${nearest}?`;
  throw new UsageError(`unknown command '${word}': ${hint}`);
}

/** Makes `command` and its subcommands report usage errors in one line. */
export function shortenUsageErrors(command: Command): void {
  command.configureOutput({ outputError: (text, write) => write(`bramble: ${formatUsageError(command, text)}\n`) });
  for (const each of command.commands) shortenUsageErrors(each);
}

function formatUsageError(command: Command, text: string): string {
  const mistake = text
    .replace(/^error: /, "")
    .trim()
    .replaceAll("\n", " ");
  if (mistake.startsWith("missing required argument"))
    return examples[command.name()] ?? `${mistake}: ${command.createHelp().commandUsage(command)}`;
  if (/^unknown command '[^']*'$/.test(mistake))
    return `${mistake}: after \`${command.name()}\` comes one of ${command.commands.map((each) => each.name()).join(", ")}`;
  if (command.name() === "run" && /^too many arguments|'--image/.test(mistake))
    return `${mistake} (\`bramble run\` starts the board itself; to run a container, use \`bramble create deployment\`)`;
  return mistake;
}
