/**
 * The everyday commands that need no `CommandSet`. They run without the others being registered, which would take longer
 * than the command itself.
 */

import type { Command } from "commander";
import type { CliActions, CliContext } from "./cli-actions.ts";
import { addCommonAliases } from "./common-aliases.ts";
import { fallBackToBoard } from "./local/without-fleet.ts";
import { shortenUsageErrors } from "./mistyped-commands.ts";
import { addCreatingCommands } from "./objects/create/creating-commands.ts";
import { addEditingCommands } from "./objects/edit/editing-commands.ts";
import type { KindCommands } from "./objects/kind-commands.ts";
import { sessionOpener } from "./objects/object-options.ts";
import { addPodCommands } from "./objects/pod-commands.ts";
import { addReadingCommands } from "./objects/reading-commands.ts";
import { addTransferCommands } from "./objects/transfer-commands.ts";
import { createEmptyProgram } from "./run-command.ts";

/** Returns a program that has the command `word` and few others; undefined if the command needs the whole program. */
export async function buildStandaloneProgram(
  word: string,
  actions: CliActions,
  io: CliContext,
  loadKinds: () => Promise<readonly KindCommands[]>,
): Promise<Command | undefined> {
  const program = createEmptyProgram(io);
  const open = sessionOpener(actions, io);
  const fallBack = fallBackToBoard(actions, io);
  const groups = [
    () => addReadingCommands(program, open, fallBack, loadKinds),
    async () => addPodCommands(program, actions, open, fallBack, await loadKinds(), io),
    async () => addCreatingCommands(program, open, io, await loadKinds()),
    () => addEditingCommands(program, open),
    () => addTransferCommands(program, actions, io),
  ];
  for (const addGroup of groups) {
    await addGroup();
    if (!program.commands.some((command) => [command.name(), ...command.aliases()].includes(word))) continue;
    addCommonAliases(program);
    shortenUsageErrors(program);
    return program;
  }
  return undefined;
}
