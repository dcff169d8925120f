/** `bramble upgrade`: starts, shows and controls the fleet's upgrade. */

import { type Command, Option } from "commander";
import { nodeResource } from "#api/kinds/node.ts";
import {
  addBoardChoiceOptions,
  chooseBoards,
  evenIfBusyOption,
  hasBoardChoice,
  type OverrideFlags,
  requireBoards,
  requireOverrideForBoards,
} from "#cli/board-choice.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { nameParser } from "#cli/option-values.ts";
import { formatOption } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { untilAborted } from "#lib/until-aborted.ts";
import { upgradeName } from "../contract/orders.ts";
import { type Steering, upgradeControlPatch } from "../contract/steering.ts";
import { type Upgrade, upgradeResource } from "../contract/upgrade.ts";
import { FleetSession } from "./fleet-session.ts";
import { type StartFlags, startUpgrade } from "./start-upgrade.ts";
import { type TrustFlags, trustKeys } from "./trust-keys.ts";
import type { UpgradeActions } from "./upgrade-actions.ts";
import { describeUpgrade, followUpgrade, hasSettled, requireSuccess } from "./upgrade-status.ts";

interface SteerFlags extends AdministratorFiles, OverrideFlags {
  readonly wait?: boolean;
  readonly skip?: readonly string[];
}

const noUpgrade = "the fleet has no upgrade: start one with `bramble upgrade`";
const noWait = ["--no-wait", "do not wait; the fleet continues by itself"] as const;

export function addUpgradeCommands(program: Command, actions: CliActions & UpgradeActions, io: CliContext): void {
  const upgrade = program.command("upgrade").description("upgrade all boards to this package's release, or another");
  const command = (name: string, description: string, isDefault = false) =>
    addConnectionOptions(upgrade.command(name, { isDefault }).description(description));
  const requireCurrentUpgrade = async (flags: AdministratorFiles) => {
    const session = await FleetSession.open(actions, flags, io);
    const found = await session.find(upgradeResource, upgradeName);
    if (found === undefined) throw new UsageError(noUpgrade);
    return { session, found };
  };
  const controlAction = (how: Steering, said: (upgrade: Upgrade) => string) => async (flags: SteerFlags) => {
    requireOverrideForBoards(flags);
    const { session, found } = await requireCurrentUpgrade(flags);
    if (flags.skip !== undefined) requireBoards(flags.skip, (await session.client.list(nodeResource)).items);
    const choice = hasBoardChoice(flags) ? flags : { allBoards: true };
    const forced = flags.evenIfBusy ? (await chooseBoards(session.client, choice)).map(({ name }) => name) : [];
    const patch = upgradeControlPatch(found, how, flags.skip, forced);
    if (typeof patch === "string") throw new UsageError(`${patch}: see \`bramble upgrade status\``);
    const changed = await session.client.mergePatch(upgradeResource, found.metadata, patch);
    io.out(`${said(found)}\n`);
    if (flags.wait) await followUpgrade(session, changed);
  };

  addBoardChoiceOptions(
    command(
      "start",
      "check a release, send it to the fleet, and upgrade the boards in turn; the default command",
      true,
    ),
  )
    .option("--to <release>", "a signed release's directory, release.json or URL; by default this package's")
    .option("--dry-run", "check and show the plan, and change nothing")
    .option("--system", "replace the system of board images, which reboots them, instead of the program")
    .option("--policy <name>", "the RolloutPolicy with stages and hours")
    .addOption(evenIfBusyOption("upgrade"))
    .addOption(skipOption())
    .option(...noWait)
    .action(async (flags: StartFlags & SteerFlags) => {
      const session = await FleetSession.open(actions, flags, io);
      // A user who may not upgrade is refused here, and so is not advised to fetch the owner's key.
      await session.find(upgradeResource, upgradeName);
      const started = await io.interruptible(async (signal) => {
        await using release = await actions.openRelease(flags, flags.to, signal);
        return await untilAborted(startUpgrade(session, release, flags), signal);
      });
      if (started !== undefined && flags.wait) await followUpgrade(session, started);
    });
  command("status", "show the progress of the upgrade")
    .addOption(formatOption())
    .option("--wait", "wait until it has ended; fails if it is refused or stopped")
    .action(async (flags: SteerFlags) => {
      const { session, found } = await requireCurrentUpgrade(flags);
      const shown = flags.wait ? await session.follow(upgradeResource, found, hasSettled) : found;
      await io.show(describeUpgrade(shown));
      if (flags.wait) requireSuccess(shown);
    });
  command("pause", "pause the upgrade: no more boards start upgrading").action(
    controlAction("pause", () => "The upgrade is paused. Boards that have restarted finish their trial."),
  );
  addBoardChoiceOptions(command("resume", "continue after a pause, or try again after a failure"))
    .addOption(evenIfBusyOption("upgrade"))
    .addOption(skipOption())
    .option(...noWait)
    .action(controlAction("resume", () => "The upgrade goes on."));
  command("approve", "start the stage that is waiting for approval").action(
    controlAction("approve", ({ status }) => `The stage ${status.approval} begins.`),
  );
  command("back", "return the boards to the version that they had before; needs no download")
    .option(...noWait)
    .action(controlAction("back", ({ spec }) => `Boards that run ${spec.version} go back, in turn.`));
  command("cancel", "cancel the upgrade; each board keeps the version that it has").action(
    async (flags: SteerFlags) => {
      const { session, found } = await requireCurrentUpgrade(flags);
      const switching = found.status.boards?.find(({ state }) => state === "Switching");
      if (switching !== undefined)
        throw new UsageError(
          `${switching.name} is restarting: run \`bramble upgrade pause\`, and cancel when its trial has ended`,
        );
      await session.client.remove(upgradeResource, found);
      io.out(`The upgrade to ${found.spec.version} is cancelled.\n`);
    },
  );
  command("trust", "set the public keys that the boards trust to sign releases")
    .argument("[key...]", "files of public keys, which replace the earlier ones; without any, your own key is added")
    .option(
      "--sign-with <file>",
      "the secret key that belongs to a currently trusted public key; needed for every change",
    )
    .addOption(
      new Option("--local", "as root on a board: replace the trusted keys of this board only").conflicts("signWith"),
    )
    .action((paths: string[], flags: TrustFlags) => trustKeys(paths, flags, actions, io));
}

function skipOption(): Option {
  return new Option("--skip <boards>", "boards that stay as they are, separated by commas").argParser(
    (text, given: readonly string[] = []) => [
      ...given,
      ...text.split(",").map((name) => nameParser("--skip")(name.trim())),
    ],
  );
}
