/** Registers `bramble boards add`. */
import { type Command, Option } from "commander";
import type { CliActions, CliContext } from "#cli/cli-actions.ts";
import { nameParser } from "#cli/option-values.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { engineNames } from "#lib/engines.ts";
import { UsageError } from "#lib/errors.ts";
import { toOneLine } from "#lib/one-line.ts";
import type { AddFlags, BoardArgument } from "./add-boards.ts";
import { addReleaseOptions } from "./install-release.ts";
import type { LaptopActions } from "./laptop-actions.ts";

export function addBoardsAddCommand(boards: Command, actions: CliActions & LaptopActions, io: CliContext): void {
  const add = addReleaseOptions(
    boards.command("add").description("install boards over SSH; they join the fleet, or found one"),
  )
    .argument("<board...>", "an SSH destination, such as pi@kitchen.local; NAME=pi@host also names the board")
    .option(
      "--fleet <name>",
      "the fleet to join or found; by default the one of your kubeconfig, or of the first board",
      nameParser("--fleet"),
    )
    .addOption(
      new Option("--voters <count>", "the minimum number of voters; by default three are proposed").choices([
        "1",
        "3",
        "5",
      ]),
    )
    .addOption(
      new Option("--engine <name>", "the engine of new boards; by default Podman up to 1 GB of memory").choices(
        engineNames,
      ),
    )
    .option("--replaces <board>", "take this board's name, labels, values and pins", nameParser("--replaces"))
    .option("--sudo-password-file <file>", "a file with the password that sudo asks for on the boards")
    .option("--no-reboot", "never reboot a board")
    .option("--yes", "agree to the reboot of new boards that need one, and to three voters", false);
  addConnectionOptions(add).action(async (texts: readonly string[], flags: AddFlags) => {
    const given = parseBoardArguments(texts);
    if (flags.replaces !== undefined) requireOneSuccessor(given, flags.replaces);
    const { addBoards } = await import("./add-boards.ts");
    await io.interruptible((signal) => addBoards(given, flags, actions, io, signal));
  });
}

function requireOneSuccessor([board, ...others]: readonly BoardArgument[], old: string): void {
  if (others.length > 0) throw new UsageError(`one board replaces ${old}: give only that one with --replaces`);
  if ((board?.name ?? old) !== old)
    throw new UsageError(`a successor has the name of the board that it replaces, ${old}: give no other`);
}

function parseBoardArguments(texts: readonly string[]): readonly BoardArgument[] {
  const boards = [...new Set(texts)].map(parseBoardArgument);
  const twice = boards.find((board) => boards.find(({ destination }) => destination === board.destination) !== board);
  if (twice !== undefined)
    throw new UsageError(`${twice.destination} is given twice, with different names: give it once`);
  return boards;
}

function parseBoardArgument(text: string): BoardArgument {
  const [, name, destination = ""] = /^(?:([^=@]*)=)?(.*)$/s.exec(text) ?? [];
  // Allow only safe characters: some versions of ssh insert the user and host into a ProxyCommand's shell line.
  if (!/^(ssh:\/\/)?(\w[\w.@+-]*@)?[\w[:][\w.:%[\]-]*$/.test(destination))
    throw new UsageError(
      `"${toOneLine(text, 80)}" is not a board's address: give it as ssh takes it, as in pi@kitchen.local`,
    );
  if (/^[^:]+:\d+$/.test(destination))
    throw new UsageError(`ssh takes a port only in a URL: write ssh://${destination}`);
  return { destination, name: name === undefined ? undefined : nameParser(`${destination}:`)(name) };
}
