import type { CommandSet } from "../../../cli/command-set.ts";
import type { ObjectSession } from "../../../cli/objects/object-session.ts";
import type { RestoreFleet } from "../../../platform/host/state-source.ts";
import type { ClaimOperations } from "../../volumes/contract/claim-operations.ts";
import type { BackupActions } from "../cli/backup-actions.ts";
import { addBackupCommands } from "../cli/backup-commands.ts";
import { warnOfHostPaths } from "../cli/warn-of-paths.ts";

export function backupCommands(
  claimsOf: (session: ObjectSession) => ClaimOperations,
  restoreFleet: RestoreFleet,
): CommandSet<BackupActions> {
  return {
    actions: {
      listRepository: async (options, signal) => (await import("./open-repository.ts")).listRepository(options, signal),
      restoreBackup: async (options, progress, signal) =>
        (await import("./restore-backup.ts")).restoreFleetFromBackup(restoreFleet, options, progress, signal),
    },
    extend: (actions, io) => ({
      commands: { afterSnapshot: (program) => addBackupCommands(program, actions, io, claimsOf) },
      beforeDrain: { run: warnOfHostPaths },
    }),
  };
}
