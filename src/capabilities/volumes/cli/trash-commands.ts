/** Registers the `bramble volume` commands for data without a claim, and for claims without their data. */

import type { Command } from "commander";
import { parseApplications } from "#cli/objects/application-words.ts";
import { type Flags, namespacedCommand, type Open } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { formatOption } from "#cli/output.ts";
import { addConnectionOptions } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { forceText } from "../contract/claim-pods.ts";
import type { ApplicationRecoveries, OtherData } from "../contract/volume-additions.ts";
import { type StartEmptyFlags, startEmpty } from "./begin-volume.ts";
import { type ClaimFlags, createClaimFromDirectory } from "./claim-directory.ts";
import { discardStray, type EmptyFlags, emptyTrash } from "./discard-directories.ts";
import { keepOwnDirectory } from "./keep-own-directory.ts";
import {
  describeStrays,
  describeTrash,
  findInTrash,
  findStray,
  readStrays,
  readTrash,
  waitUntilTrashed,
} from "./loose-directories.ts";
import { restoreKeptTogether } from "./restore-kept-data.ts";

export function addTrashCommands(
  volume: Command,
  open: Open,
  otherData: readonly OtherData[],
  recoveries: ApplicationRecoveries<ObjectSession>,
): void {
  const trash = volume.command("trash").description("the data of deleted claims, which boards keep for a while");
  withNamespaceFilter(trash.command("list").description("show the trash of all boards"))
    .addOption(formatOption())
    .action(async (flags: Flags) => {
      const session = await open(flags);
      const entries = (await readTrash(session)).filter(
        ({ origin }) => flags.namespace === undefined || origin?.namespace === flags.namespace,
      );
      await session.io.show(describeTrash(entries, session.io.nowMs()));
    });
  claimCreationCommand(
    trash
      .command("restore")
      .description("bring a deleted application or claim back with its data, or give an MqttBridge its backlog"),
  )
    .argument("<name>", "a claim, an ID from the list, or app/NAME for an application with all its claims and files")
    .option("--only", "of data that was kept before an update: leave the other claims as they are", false)
    .action(async (name: string, flags: Flags & ClaimFlags) => {
      const session = await open(flags);
      const [application] = (name.includes("/") && parseApplications(session, [name], flags)?.names) || [];
      if (application !== undefined) {
        if (flags.as !== undefined || flags.only)
          throw new UsageError("--as and --only are for one claim: an application returns whole, under its name");
        return recoveries.restoreApplication(session, application, flags);
      }
      const namespace = session.namespace ?? "default";
      await waitUntilTrashed(session, name, namespace);
      const entry = await findInTrash(session, name, namespace);
      const owner = otherData.find((data) => data.ownsTrashEntry?.(entry));
      if (owner?.restore !== undefined) return owner.restore(session, entry, flags);
      if (await restoreKeptTogether(session, entry, flags)) return;
      await createClaimFromDirectory(session, entry, flags);
    });
  withNamespaceFilter(trash.command("empty").description("remove data from the trash permanently"))
    .argument("[ids...]", "IDs from the list; by default all")
    .option("--board <board>", "only the trash of this board")
    .option("--yes", "do not ask", false)
    .action(async (ids: string[], flags: Flags & EmptyFlags) => emptyTrash(await open(flags), ids, flags));

  addConnectionOptions(volume.command("strays").description("show the directories that belong to no volume"))
    .addOption(formatOption())
    .action(async (flags: Flags) => {
      const session = await open(flags);
      await session.io.show(describeStrays(await readStrays(session)));
    });
  claimCreationCommand(volume.command("adopt").description("create a claim for a stray directory"))
    .argument("<id>", "from `bramble volume strays`, or from the condition of a claim whose data is behind")
    .action(async (id: string, flags: Flags & ClaimFlags) => {
      const session = await open(flags);
      if (flags.as === undefined && (await keepOwnDirectory(session, id))) return;
      await createClaimFromDirectory(session, findStray(await readStrays(session), id), flags);
    });
  addConnectionOptions(volume.command("discard").description("move a stray directory to the trash"))
    .argument("<id>", "from `bramble volume strays`")
    .action(async (id: string, flags: Flags) => discardStray(await open(flags), id));
  namespacedCommand(volume.command("start-empty").description("give an empty volume to a claim whose data is missing"))
    .argument("<claim>", "its name, or app/NAME")
    .option("--to <board>", "the board that gets the volume, if the claim's board was removed")
    .option("--force", "do it even if a board has a copy, which is then overwritten", false)
    .action(async (claim: string, flags: Flags & StartEmptyFlags) => startEmpty(await open(flags), claim, flags));
}

function withNamespaceFilter(command: Command): Command {
  return addConnectionOptions(command).option("-n, --namespace <namespace>", "only the trash of this namespace");
}

function claimCreationCommand(command: Command): Command {
  return addConnectionOptions(command)
    .option("-n, --namespace <namespace>", "namespace of the claim; with an ID, by default its former one")
    .option("--as <name>", "the claim's name; by default its former one")
    .option("--replace", "if the claim exists: stop its pods, and move its present data to the trash", false)
    .option("--force", forceText, false);
}
