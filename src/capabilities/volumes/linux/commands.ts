/** The commands of volumes, `drain`, and the steps of volumes in `boards remove` and `status`. */

import { Option } from "commander";
import type { CommandSet } from "#cli/command-set.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { describeDataLosses } from "../cli/claim-losses.ts";
import { addDrainCommand } from "../cli/drain-command.ts";
import { deleteOwnClaims, moveClaimsBeforeRemoval } from "../cli/take-claims-along.ts";
import type { VolumeActions } from "../cli/volume-actions.ts";
import { addVolumeCommands } from "../cli/volume-commands.ts";
import { warnBeforeDeletingObjects } from "../contract/trash-space.ts";
import type { ApplicationRecoveries, OtherData } from "../contract/volume-additions.ts";

/** The successor of a stolen board gets its claims too. */
function keepsClaims(flags: Readonly<Record<string, unknown>>): boolean {
  return Boolean(flags["leaveClaims"] || flags["stolen"]);
}

export function volumeCommands(
  otherData: readonly OtherData[],
  recoveries: ApplicationRecoveries<ObjectSession>,
): CommandSet<VolumeActions> {
  return {
    actions: {
      checkVolumeFile: async (path, purpose) => (await import("./copy-volume.ts")).checkVolumeFile(path, purpose),
      transferArchive: async (files, request, progress, signal) =>
        (await import("./copy-volume.ts")).transferArchive(files, request, progress, signal),
      connectToFiles: async (files, signal) => (await import("./files/client-ends.ts")).connectToFiles(files, signal),
      openUpload: async (path, signal) => (await import("./files/client-ends.ts")).openUpload(path, signal),
      saveDownload: async (target, name, download) =>
        (await import("./files/client-ends.ts")).saveDownload(target, name, download),
    },
    extend: (actions, io) => ({
      commands: {
        afterUncordon: (program) => addDrainCommand(program, actions, io),
        afterExec: (program) => addVolumeCommands(program, actions, io, otherData, recoveries),
      },
      beforeBoardRemoval: {
        option: new Option(
          "--leave-claims",
          "disconnect the board at once, and keep its claims for a board of the same name",
        ).default(false),
        async run({ fleet, board }, flags) {
          if (!keepsClaims(flags)) await moveClaimsBeforeRemoval(fleet, board, io);
        },
      },
      async afterBoardRemoval({ fleet, board }, flags) {
        if (!keepsClaims(flags)) await deleteOwnClaims(fleet, board, io);
      },
      beforeDeletion: warnBeforeDeletingObjects,
      statusSection(overview) {
        const { text, items } = describeDataLosses(overview);
        return { text, tables: { data: items } };
      },
    }),
  };
}
