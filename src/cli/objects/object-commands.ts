/** Registers the commands for the fleet's objects, named as in kubectl. */

import type { Command } from "commander";
import { addConvertCommand } from "../../capabilities/compose/cli/convert-command.ts";
import { addValuesCommands } from "../../capabilities/rollouts/cli/values/values-commands.ts";
import { addVolumeCommands } from "../../capabilities/volumes/cli/volume-commands.ts";
import type { CliActions, CliContext } from "../cli-actions.ts";
import { fallBackToBoard } from "../local/without-fleet.ts";
import { addChangingCommands, addRolloutCommands } from "./changing-commands.ts";
import type { PlaceFlags } from "./object-options.ts";
import { ObjectSession } from "./object-session.ts";
import { addBoardMaintenanceCommands, addPodCommands } from "./pod-commands.ts";
import { addReadingCommands } from "./reading-commands.ts";
import { addWorkloadCommands } from "./workload-commands.ts";

export function addObjectCommands(program: Command, actions: CliActions, io: CliContext): void {
  const opened = async (flags: PlaceFlags) => ObjectSession.open(await actions.connect(flags), io, flags);
  const fallBack = fallBackToBoard(actions, io);
  addReadingCommands(program, opened, fallBack);
  addChangingCommands(program, opened, actions);
  addConvertCommand(program, actions, io);
  addRolloutCommands(program, opened);
  addWorkloadCommands(program, opened);
  addValuesCommands(program, opened);
  addBoardMaintenanceCommands(program, actions, io, opened);
  addPodCommands(program, actions, opened, fallBack);
  addVolumeCommands(program, actions, io, opened);
}
