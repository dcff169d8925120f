/** Registers `bramble volume`. */

import type { Command } from "commander";
import { joinAnswers } from "#cli/answer.ts";
import type { AdministratorFiles, CliActions, CliContext } from "#cli/cli-actions.ts";
import { acceptApplicationAsClaim } from "#cli/objects/application-claim.ts";
import { type Flags, namespacedCommand, sessionOpener } from "#cli/objects/object-options.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { selectOverview, withNamespaceFallback } from "#cli/objects/with-share.ts";
import { formatOption } from "#cli/output.ts";
import { formatMegabytes } from "#lib/byte-text.ts";
import { UsageError } from "#lib/errors.ts";
import type { ArchiveRequest, TransferArchive } from "../contract/archive-transfer.ts";
import { forceText } from "../contract/claim-pods.ts";
import type { ApplicationRecoveries, OtherData } from "../contract/volume-additions.ts";
import { readOverview } from "../contract/volume-requests.ts";
import { describeDataLosses } from "./claim-losses.ts";
import { restoreVolume, saveVolume } from "./copy-volume.ts";
import { addFilesCommands } from "./files-commands.ts";
import { type MoveFlags, moveVolume } from "./move-claims.ts";
import { followClaimOperation, type OperationFlags } from "./operation-command.ts";
import { findBoardWithNewerBackup, type PromoteFlags, promoteCopy } from "./promote-copy.ts";
import { describeRetainedVolumes } from "./retained-volumes.ts";
import { addTrashCommands } from "./trash-commands.ts";
import { verifyCopies } from "./verify-copies.ts";
import type { VolumeActions } from "./volume-actions.ts";

const progressEveryMs = 5_000;

export function addVolumeCommands(
  program: Command,
  actions: CliActions & VolumeActions,
  io: CliContext,
  otherData: readonly OtherData[],
  recoveries: ApplicationRecoveries<ObjectSession>,
): void {
  const open = sessionOpener(actions, io);
  // Opens a session that also works with the rights of one namespace. Do not use it to write archives, which are
  // unpacked as root, or for the trash, which outlives namespaces.
  const openShare = sessionOpener(withNamespaceFallback(actions), io);
  const volume = program
    .command("volume")
    .description("move, save and restore the data of PersistentVolumeClaims, and use their copies");
  namespacedCommand(
    volume
      .command("status")
      .aliases(["ls", "list"])
      .description("show the copies and backups of claims and hostPaths, and what is lost with their boards"),
    true,
  )
    .addOption(formatOption("retained"))
    .action(async (flags: Flags) => {
      const session = await openShare(flags);
      // The whole fleet is the default here, and -A overrides -n, as in `get`.
      const { namespace: _, ...everywhere } = flags;
      const place: Flags = flags.allNamespaces === true ? everywhere : flags;
      const shown = selectOverview(await readOverview(session), place, io);
      const { text, items } = describeDataLosses(shown);
      const retained = await describeRetainedVolumes(session, place.namespace);
      await io.show(joinAnswers([{ text: text || "No claim has a volume on a board.\n", items }, retained]));
    });
  namespacedCommand(volume.command("verify").description("compare a claim's copies with its volume, and repair them"))
    .argument("<claim>", "its name, or app/NAME")
    .action(async (claim: string, flags: Flags) => verifyCopies(await openShare(flags), claim));
  namespacedCommand(
    volume.command("promote").description("make a claim's copy its volume, after the loss of its board"),
  )
    .argument("[claim]", "its name, or app/NAME")
    .option(
      "--board <board>",
      "instead of a claim: all applications of this lost board, from their newest copies or backups",
    )
    .option(
      "--start-empty",
      "with --board: start an application empty if no copy or backup has its data, without a question",
    )
    .option("--to <board>", "the board whose copy is used; by default the one with the newest")
    .option("--yes", "do not ask", false)
    .option(
      "--force",
      "promote even if the copy is damaged, the claim's board is online, or its standby is offline; the claim goes back to the state of the copy",
      false,
    )
    .action(async (claim: string | undefined, flags: Flags & PromoteFlags & { readonly board?: string }) => {
      const { board } = flags;
      if (claim !== undefined && board === undefined) {
        const session = await openShare(flags);
        const only = { namespace: session.namespace ?? "", name: claim };
        const lost = flags.force || flags.to !== undefined ? undefined : await findBoardWithNewerBackup(session, only);
        if (lost === undefined) return promoteCopy(session, claim, flags);
        return recoveries.recoverBoard(await open(flags), lost, { ...flags, only });
      }
      if (claim !== undefined || board === undefined)
        throw new UsageError("name either a claim, or a board with --board");
      if (flags.force || flags.namespace !== undefined)
        throw new UsageError(
          "--force and -n are for one claim: leave them out, or name the claim instead of the board",
        );
      await recoveries.recoverBoard(await open(flags), board, flags);
    });
  namespacedCommand(volume.command("move").description("move a claim's data to another board, and its pods with it"))
    .argument("<claim>", "its name, or app/NAME")
    .requiredOption("--to <board>", "the board that gets the data; its present board calls a move off")
    .option(
      "--archive",
      "send it through a voter, with the pods stopped meanwhile; needs no tunnel between the boards",
      false,
    )
    .option("--only", "leave the claims of the application's other services on their board", false)
    .option("--force", forceText, false)
    .action(async (claim: string, flags: Flags & MoveFlags) =>
      moveVolume(await (flags.archive ? open : openShare)(flags), claim, flags),
    );
  namespacedCommand(volume.command("save").description("write a claim's data to a tar file; its pods stop meanwhile"))
    .argument("<claim>", "its name, or app/NAME")
    .argument("<file>", "a new file")
    .option("--live", "leave the pods running; files that change meanwhile may be inconsistent", false)
    .option("--partial", "skip what cannot be read, as on a failing card", false)
    .option("--force", forceText, false)
    .action(
      async (
        claim: string,
        file: string,
        flags: Flags & { readonly live: boolean; readonly partial: boolean; readonly force: boolean },
      ) => {
        await actions.checkVolumeFile(file, "save");
        await saveVolume(await openShare(flags), claim, file, flags, createArchiveTransfer(actions, flags, io));
      },
    );
  namespacedCommand(volume.command("restore").description("replace a claim's data with the content of a tar file"))
    .argument("<claim>", "its name, or app/NAME")
    .argument("<file>", "a file written by `bramble volume save`, or any tar file")
    .option("--to <board>", "the board that gets the data; by default the one that has the volume")
    .option("--force", forceText, false)
    .action(async (claim: string, file: string, flags: Flags & { readonly to?: string; readonly force: boolean }) => {
      const fileBytes = await actions.checkVolumeFile(file, "restore");
      await restoreVolume(
        await open(flags),
        claim,
        file,
        { ...flags, fileBytes },
        createArchiveTransfer(actions, flags, io),
      );
    });
  namespacedCommand(volume.command("operation").description("watch the move, restore or save of a claim"))
    .argument("<claim>", "its name, or app/NAME")
    .option("--continue", "after a failure halfway: try the rest again", false)
    .option("--undo", "call it off, and give the claims their former data", false)
    .action(async (claim: string, flags: Flags & OperationFlags) =>
      followClaimOperation(await openShare(flags), claim, flags),
    );
  addFilesCommands(volume, open, actions, io);
  addTrashCommands(volume, open, otherData, recoveries);
  acceptApplicationAsClaim(volume, open);
}

function createArchiveTransfer(
  actions: Pick<VolumeActions, "transferArchive">,
  flags: AdministratorFiles,
  io: CliContext,
): TransferArchive {
  return async (request: ArchiveRequest, signal: AbortSignal) => {
    let saidMs = io.nowMs();
    return actions.transferArchive(
      flags,
      request,
      (bytes, of) => {
        if (io.nowMs() - saidMs < progressEveryMs) return;
        saidMs = io.nowMs();
        io.err(`copied ${formatMegabytes(bytes)} of about ${formatMegabytes(Math.max(bytes, of))} MB\n`);
      },
      signal,
    );
  };
}
