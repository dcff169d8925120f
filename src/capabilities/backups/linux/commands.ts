import type { CommandSet } from "#cli/command-set.ts";
import type { ApplicationCommands } from "#cli/objects/application-words.ts";
import type { RestoringBoard } from "#platform/host/state-source.ts";
import type { BackupActions } from "../cli/backup-actions.ts";
import { addBackupCommands } from "../cli/backup-commands.ts";

export function backupCommands(
  loadBoard: () => Promise<RestoringBoard>,
  applications: ApplicationCommands,
): CommandSet<BackupActions> {
  return {
    actions: {
      listRepository: async (options, signal) => (await import("./open-repository.ts")).listRepository(options, signal),
      restoreBackup: async (options, dialogue, signal) =>
        (await import("./restore-backup.ts")).restoreFleetFromBackup(await loadBoard(), options, dialogue, signal),
    },
    extend: (actions, io) => ({
      commands: { afterSnapshot: (program) => addBackupCommands(program, actions, io, applications) },
    }),
  };
}
