/** The `bramble` command: registers all commands with their options. */

import type { Command } from "commander";
import { addBackupCommands } from "../capabilities/backups/cli/backup-commands.ts";
import { addDeviceCommands } from "../capabilities/devices/cli/device-commands.ts";
import { addImageCommands } from "../capabilities/images/cli/image-commands.ts";
import { addAlertCommands } from "../capabilities/monitoring/cli/alert-commands.ts";
import { addHardwareCommand } from "../capabilities/monitoring/cli/hardware-command.ts";
import { addReportCommand } from "../capabilities/monitoring/cli/report-command.ts";
import { addUplinkCommand } from "../capabilities/monitoring/cli/uplink-command.ts";
import { addProgramCommands } from "../capabilities/upgrades/cli/program-commands.ts";
import { addRebootCommand } from "../capabilities/upgrades/cli/reboot-command.ts";
import { addReleaseCommands } from "../capabilities/upgrades/cli/release-commands.ts";
import { addUpgradeCommands } from "../capabilities/upgrades/cli/upgrade-commands.ts";
import { addBoardCommands } from "./board-commands.ts";
import type { CliActions, CliContext } from "./cli-actions.ts";
import { addConfigCommand } from "./config-command.ts";
import { addDoctorCommand } from "./doctor-command.ts";
import {
  addAccessCommands,
  addBoardsCommands,
  addEncryptionCommands,
  addSignInCommand,
  addSnapshotCommands,
  addTokenCommands,
  addVoterCommands,
} from "./fleet-commands.ts";
import { addLocalCommands } from "./local/local-commands.ts";
import { runNamingLocalCommands } from "./local/without-fleet.ts";
import { addMeshCommands } from "./mesh-commands.ts";
import { explainMistakes, refuseCommand } from "./mistyped-commands.ts";
import { addObjectCommands } from "./objects/object-commands.ts";
import { bareProgram } from "./run-command.ts";
import { addTelemetryCommands } from "./telemetry-commands.ts";

/** Throws for every mistake; nothing here ends the process. */
export function runProgram(args: readonly string[], actions: CliActions, io: CliContext): Promise<void> {
  return runNamingLocalCommands(buildProgram(actions, io), args, actions);
}

export function buildProgram(actions: CliActions, io: CliContext): Command {
  const program = bareProgram(io);
  program.on("command:*", ([word = ""]: string[]) => refuseCommand(program, word));
  program.commandsGroup("This board:");
  addBoardCommands(program, actions, io);
  addConfigCommand(program, actions, io);
  addDoctorCommand(program, actions, io);
  addHardwareCommand(program, actions, io);
  addReportCommand(program, actions, io);
  addMeshCommands(program, actions, io);
  addLocalCommands(program, actions, io);
  program.commandsGroup("The fleet:");
  addTokenCommands(program, actions, io);
  addImageCommands(program, actions, io);
  addDeviceCommands(program, actions, io);
  addUplinkCommand(program, actions, io);
  addTelemetryCommands(program, actions, io);
  addAlertCommands(program, actions, io);
  addUpgradeCommands(program, actions, io);
  addRebootCommand(program, actions, io);
  addVoterCommands(program, actions, io);
  addBoardsCommands(program, actions, io);
  addEncryptionCommands(program, actions, io);
  addSignInCommand(program, actions, io);
  addSnapshotCommands(program, actions, io);
  addBackupCommands(program, actions, io);
  addAccessCommands(program, actions, io);
  program.commandsGroup("Applications and other objects, as with kubectl:");
  addObjectCommands(program, actions, io);
  program.commandsGroup("This program:");
  addReleaseCommands(program, actions, io);
  addProgramCommands(program, io);
  explainMistakes(program);
  return program;
}
