/** Registers `bramble values`. */
import { type Command, Option } from "commander";
import { type Flags, namespacedCommand, type Open } from "#cli/objects/object-options.ts";
import { formatOption } from "#cli/output.ts";
import { UsageError } from "#lib/errors.ts";
import { type ChangeFlags, changeValues, parseAssignments } from "./change-values.ts";
import { type ShowFlags, showValues } from "./show-values.ts";

const objectText = "app/NAME for its variables, configmap/NAME, secret/NAME, or NAME alone";

export function addValuesCommands(program: Command, open: Open): void {
  const values = program
    .command("values")
    .description("show and set variables, and the values of ConfigMaps and Secrets, for each board");
  namespacedCommand(
    values
      .command("show")
      .aliases(["ls", "list"])
      .description("show the values for each board and group, or what one board runs"),
  )
    .argument("[object]", `${objectText}; by default all that have variants`)
    .option("--board <board>", "show what this board runs, and from where")
    .option("--show-secrets", "print the values of Secrets", false)
    .addOption(formatOption())
    .action(async (object: string | undefined, flags: Flags & ShowFlags) =>
      showValues(await open(flags), object, flags),
    );
  addChangeOptions(values.command("set").description("set values for one board or group"))
    .argument("[values...]", "KEY=VALUE")
    .option(
      "--from-file <key=file>",
      "take a value from a file, or with - from standard input; may be repeated",
      (text: string, earlier: readonly string[] = []) => [...earlier, text],
    )
    .option("--secret", "keep a variable that an application does not have yet in a Secret", false)
    .action(async (object: string, words: string[], flags: Flags & ChangeFlags & { readonly fromFile?: string[] }) => {
      const changes = parseAssignments(words, flags.fromFile ?? []);
      await changeValues(await open(flags), object, changes, flags);
    });
  addChangeOptions(
    values
      .command("unset")
      .description("remove values of one board or group, so that the more general values apply again"),
  )
    .argument("<keys...>")
    .action(async (object: string, keys: string[], flags: Flags & ChangeFlags) =>
      changeValues(await open(flags), object, new Map(keys.map((key) => [key, undefined])), flags),
    );
}

function addChangeOptions(command: Command): Command {
  return namespacedCommand(command)
    .argument("<object>", objectText)
    .addOption(new Option("--board <board>", "for this board").argParser(parseOnlyBoard).conflicts("group"))
    .option("--group <labels>", "for the boards with these labels, as in room=kitchen")
    .addOption(new Option("--boards <labels>", "the same as --group").conflicts(["board", "group"]))
    .option("-c, --container <name>", "of an application: only this container; by default all that have the variable");
}

/** Other commands take `--board` several times, so a second one must not silently replace the first. */
function parseOnlyBoard(board: string, earlier: string | undefined): string {
  if (earlier === undefined) return board;
  throw new UsageError("--board takes one board here: run the command for each, or label them and use --group");
}
