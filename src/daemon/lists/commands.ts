/** The commands of capabilities, in the order of `bramble --help` and of their steps in other commands. */

import {
  applicationCommands,
  applicationRecoveries,
  applicationVerbs,
} from "#capabilities/applications/cli/commands.ts";
import { backupCommands } from "#capabilities/backups/linux/commands.ts";
import { bridgeCommands } from "#capabilities/bridges/linux/commands.ts";
import { composeCommands } from "#capabilities/compose/linux/commands.ts";
import { demoCommands } from "#capabilities/demo/linux/commands.ts";
import { deviceCommands } from "#capabilities/devices/cli/device-commands.ts";
import { historyCommands } from "#capabilities/history/cli/commands.ts";
import { imageCommands, loadBuiltImage, offerLogins, uploadFile } from "#capabilities/images/linux/commands.ts";
import { boardsAddCommands } from "#capabilities/install/linux/boards-add-commands.ts";
import { cardCommands } from "#capabilities/install/linux/card-commands.ts";
import { monitoringCommands } from "#capabilities/monitoring/linux/commands.ts";
import { remoteAccessCommands } from "#capabilities/remote-access/linux/commands.ts";
import { rolloutCommands } from "#capabilities/rollouts/cli/commands.ts";
import { sitesCommands } from "#capabilities/sites/cli/sites-command.ts";
import { siteStatusCommands } from "#capabilities/sites/linux/status-commands.ts";
import { sourceCommands, warnOfSource } from "#capabilities/sources/linux/commands.ts";
import { theftCommands } from "#capabilities/theft/cli/theft-commands.ts";
import { updateCommands } from "#capabilities/updates/cli/update-commands.ts";
import { ensureOwnerKey, findOwnerKey, upgradeCommands } from "#capabilities/upgrades/linux/commands.ts";
import { volumeCommands } from "#capabilities/volumes/linux/commands.ts";
import { rekeyCommands } from "#cli/rekey-command.ts";
import { holdingFinders } from "./holdings.ts";
import { kindCommands } from "./kind-commands.ts";
import { otherData } from "./other-data.ts";

const applications = applicationVerbs(async () => (await import("#platform/host/age-keys.ts")).readAgeKeys());

export const commandSets = [
  applicationCommands(applications),
  cardCommands(ensureOwnerKey),
  imageCommands,
  updateCommands,
  deviceCommands,
  sitesCommands,
  boardsAddCommands(ensureOwnerKey, findOwnerKey),
  historyCommands,
  monitoringCommands,
  upgradeCommands(uploadFile),
  backupCommands(async () => (await import("../commands/replace-fleet.ts")).restoringBoard, applications),
  composeCommands({ loadBuiltImage, offerLogins, warnOfSource }),
  sourceCommands,
  rolloutCommands(applications, kindCommands),
  bridgeCommands,
  volumeCommands(otherData, applicationRecoveries),
  siteStatusCommands,
  theftCommands(holdingFinders),
  remoteAccessCommands,
  demoCommands(async () => (await import("./demo.ts")).demoMachinery),
  rekeyCommands(async (files) =>
    (await import("#platform/host/clients/rekey-kubeconfig.ts")).openKubeconfigTarget(files),
  ),
] as const;
