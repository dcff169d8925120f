/** `bramble completion`: a shell script that completes commands, options and names of objects. */
import type { Command } from "commander";
import { UsageError } from "#lib/errors.ts";
import { ownWords } from "./served-kinds.ts";

export const shells = ["bash", "zsh", "fish"] as const;
export type Shell = (typeof shells)[number];

export function parseShell(text: string): Shell {
  const shell = shells.find((known) => known === text);
  if (shell !== undefined) return shell;
  throw new UsageError(`${JSON.stringify(text)} is not a supported shell: use one of ${shells.join(", ")}`);
}

/** The completions for one command: its subcommands or argument values, and its options. */
interface Words {
  /** The command's words, such as `rollout`; empty for the program itself. */
  readonly path: string;
  readonly commands: readonly string[];
  readonly options: readonly string[];
}

export function completionScript(program: Command, shell: Shell): string {
  const words = collectCompletions(program, "");
  switch (shell) {
    case "bash":
      return bashScript(words);
    case "zsh":
      return `#compdef bramble\nautoload -U +X bashcompinit && bashcompinit\n${bashScript(words)}`;
    case "fish":
      return fishScript(words);
  }
}

function collectCompletions(command: Command, path: string): Words[] {
  const { commands, registeredArguments } = command;
  const options = command.options.flatMap(({ long }) => (long === null || long === undefined ? [] : long));
  const choices = registeredArguments[0]?.argChoices ?? [];
  const own = {
    path,
    commands: [...commands.flatMap((each) => [each.name(), ...each.aliases()]), ...choices],
    options,
  };
  return [own, ...commands.flatMap((each) => collectCompletions(each, `${path} ${each.name()}`.trim()))];
}

/** Builds the bash script. It completes kinds, boards and object names by querying the fleet. */
function bashScript(words: readonly Words[]): string {
  const cases = words.map(
    ({ path, commands, options }) =>
      `    "${path}") commands="${commands.join(" ")}"; options="${options.join(" ")}" ;;`,
  );
  const ownKinds = Array.from(ownWords.keys(), (word) => `${word}s`).join(" ");
  return `_bramble() {
  local current="\${COMP_WORDS[COMP_CWORD]}" path="" word known commands options
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    known="\${path:+$path }$word"
    case "$known" in
${words
  .filter(({ path }) => path !== "")
  .map(({ path }) => `      "${path}") path="$known" ;;`)
  .join("\n")}
    esac
  done
  case "$path" in
${cases.join("\n")}
  esac
  if [[ $current == -* ]]; then
    COMPREPLY=($(compgen -W "$options" -- "$current"))
  elif [[ -n $commands ]]; then
    COMPREPLY=($(compgen -W "$commands" -- "$current"))
  elif [[ $path == cordon || $path == uncordon || $path == drain ]]; then
    COMPREPLY=($(compgen -W "$(bramble get nodes -o name 2>/dev/null | cut -d/ -f2)" -- "$current"))
  elif [[ $path == logs || $path == exec || $path == port-forward ]]; then
    COMPREPLY=($(compgen -W "$(bramble get pods -o name 2>/dev/null | cut -d/ -f2)" -- "$current"))
  else
    case "$path" in
      get | describe | delete | edit | patch | wait | label | annotate | "rollout "*) ;;
      # Files, which the shell knows itself.
      *) COMPREPLY=(); return ;;
    esac
    if [[ \${COMP_WORDS[COMP_CWORD-1]} == "\${path##* }" ]]; then
      COMPREPLY=($(compgen -W "${ownKinds} $(bramble api-resources --verbs list -o name 2>/dev/null)" -- "$current"))
    else
      COMPREPLY=($(compgen -W "$(bramble get "\${COMP_WORDS[COMP_CWORD-1]}" -o name 2>/dev/null | cut -d/ -f2)" -- "$current"))
    fi
  fi
}
complete -o default -F _bramble bramble
`;
}

function fishScript(words: readonly Words[]): string {
  const lines = words.flatMap(({ path, commands, options }) => {
    const steps = path.split(" ").filter(Boolean);
    const seen = steps.map((step) => `__fish_seen_subcommand_from ${step}`).join("; and ");
    const none = commands.length === 0 ? "" : `not __fish_seen_subcommand_from ${commands.join(" ")}`;
    const here = [seen, none].filter(Boolean).join("; and ");
    return [
      ...(commands.length === 0 ? [] : [`complete -c bramble -f -n '${here}' -a '${commands.join(" ")}'`]),
      ...options.map(
        (option) => `complete -c bramble ${seen === "" ? "" : `-n '${seen}' `}-l ${option.replace(/^--/, "")}`,
      ),
    ];
  });
  return `${lines.join("\n")}\n`;
}
