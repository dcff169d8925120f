/** The `bramble` command: registers all commands with their options. */

import type { Command } from "commander";
import { addAccessCommands } from "./access/access-commands.ts";
import { addBoardCommands } from "./board-commands.ts";
import type { CliActions, CliContext } from "./cli-actions.ts";
import type { CommandLists, CommandSet, HelpPlace } from "./command-set.ts";
import { addCommonAliases } from "./common-aliases.ts";
import { addConfigCommand } from "./config-command.ts";
import { tellCommandsApart } from "./confusable-commands.ts";
import { addDoctorCommand } from "./doctor-command.ts";
import { shortenHelp } from "./first-help-page.ts";
import {
  addAdministratorCommands,
  addBoardsCommands,
  addEncryptionCommands,
  addSignInCommand,
  addSnapshotCommands,
  addTokenCommands,
  addVoterCommands,
} from "./fleet-commands.ts";
import { findCommandWord, moveLeadingOptions } from "./leading-options.ts";
import { addLocalCommands } from "./local/local-commands.ts";
import { fallBackToBoard, runWithLocalHint } from "./local/without-fleet.ts";
import { addMeshCommands } from "./mesh-commands.ts";
import { refuseCommand, shortenUsageErrors } from "./mistyped-commands.ts";
import { addChangingCommands } from "./objects/changing-commands.ts";
import { addCreatingCommands } from "./objects/create/creating-commands.ts";
import { addEditCommand, addEditingCommands } from "./objects/edit/editing-commands.ts";
import { addKustomizeOption, manifestFormat } from "./objects/input-format.ts";
import type { KindCommands } from "./objects/kind-commands.ts";
import { sessionOpener } from "./objects/object-options.ts";
import { withNamespaceHint } from "./objects/other-namespace.ts";
import { addCordonCommands, addPodCommands } from "./objects/pod-commands.ts";
import { addReadingCommands } from "./objects/reading-commands.ts";
import { addTransferCommands } from "./objects/transfer-commands.ts";
import { addWorkloadCommands } from "./objects/workload-commands.ts";
import { addProgramCommands } from "./program-commands.ts";
import { createEmptyProgram } from "./run-command.ts";
import { buildStandaloneProgram } from "./standalone-commands.ts";
import { addTelemetryCommands } from "./telemetry-commands.ts";

/** Runs the command in `args`. Throws on every error, and never exits the process. */
export async function runProgram(
  args: readonly string[],
  actions: CliActions,
  io: CliContext,
  lists: CommandLists,
  addHooks: (program: Command) => void,
): Promise<void> {
  const program =
    (await buildStandaloneProgram(findCommandWord(args), actions, io, lists.loadKinds)) ??
    buildProgram(actions, io, await lists.loadSets(), await lists.loadKinds());
  addHooks(program);
  const ordered = moveLeadingOptions(program, args);
  const run = () => runWithLocalHint(program, ordered, actions);
  return withNamespaceHint(program, ordered, sessionOpener(actions, io), run);
}

export function buildProgram(
  actions: CliActions,
  io: CliContext,
  sets: readonly CommandSet[],
  kinds: readonly KindCommands[],
): Command {
  const program = createEmptyProgram(io);
  const extensions = sets.map((set) => set.extend({ ...set.actions, ...actions }, io));
  const addExtensions = (place: HelpPlace) => {
    for (const { commands } of extensions) commands?.[place]?.(program);
  };
  const open = sessionOpener(actions, io);
  const fallBack = fallBackToBoard(actions, io);
  const [fileFormat = manifestFormat] = extensions.flatMap((extension) => extension.inputFormat ?? []);
  const [readKustomization] = extensions.flatMap((extension) => extension.readKustomization ?? []);
  const [applications] = extensions.flatMap((extension) => extension.applications ?? []);
  const [beforeDeletion] = extensions.flatMap((extension) => extension.beforeDeletion ?? []);
  const [applyStep] = extensions.flatMap((extension) => extension.applyStep ?? []);
  const inputFormat = readKustomization ? addKustomizeOption(fileFormat, readKustomization) : fileFormat;

  program.on("command:*", ([word = ""]: string[]) => refuseCommand(program, word));
  program.commandsGroup("Set up, repair or reset a board, when you are logged in to it:");
  addBoardCommands(program, actions, io, extensions);
  addConfigCommand(program, actions, io);
  addDoctorCommand(program, actions, io);
  addExtensions("afterDoctor");
  addMeshCommands(program, actions, io);
  addLocalCommands(program, actions, io);
  program.commandsGroup("Let boards join, give them images, and see what they have:");
  addTokenCommands(program, actions, io);
  addExtensions("afterToken");
  program.commandsGroup("Watch the whole fleet, and keep it up to date:");
  addTelemetryCommands(program, actions, io);
  addExtensions("afterTelemetry");
  program.commandsGroup("Protect the fleet against loss, and control who gets in:");
  addVoterCommands(program, actions, io);
  addBoardsCommands(program, actions, io, extensions);
  addEncryptionCommands(program, actions, io);
  addSignInCommand(program, actions, io);
  addSnapshotCommands(program, actions, io);
  addExtensions("afterSnapshot");
  addAccessCommands(program, actions, io);
  addAdministratorCommands(program, actions, io);
  program.commandsGroup("Inspect and change applications and their data, mostly as with kubectl:");
  addReadingCommands(program, open, fallBack, async () => kinds);
  addChangingCommands(program, open, inputFormat, { applyStep, applications, beforeDeletion });
  addCreatingCommands(program, open, io, kinds);
  addEditingCommands(program, open);
  addEditCommand(program, actions, open, applications);
  addExtensions("afterAnnotate");
  addWorkloadCommands(program, open, kinds, applications);
  addExtensions("afterResume");
  addCordonCommands(program, open);
  addExtensions("afterUncordon");
  addPodCommands(program, actions, open, fallBack, kinds, io);
  addTransferCommands(program, actions, io);
  addExtensions("afterExec");
  program.commandsGroup("Sign releases, and get help with this program:");
  addExtensions("beforeCompletion");
  addProgramCommands(program, io);
  addCommonAliases(program);
  tellCommandsApart(program);
  shortenHelp(program);
  shortenUsageErrors(program);
  return program;
}
