import type { EnsureOwnerKey, FindOwnerKey } from "#capabilities/upgrades/contract/owner-key.ts";
import type { CommandSet } from "#cli/command-set.ts";
import { addApprovalCommands } from "../cli/approval-commands.ts";
import { addBoardsAddCommand } from "../cli/boards-add-command.ts";
import type { LaptopActions } from "../cli/laptop-actions.ts";

export function boardsAddCommands(
  ensureOwnerKey: EnsureOwnerKey,
  findOwnerKey: FindOwnerKey,
): CommandSet<LaptopActions> {
  return {
    actions: {
      ensureOwnerKey,
      findOwnerKey,
      openInstallRelease: async (...given) => (await import("./open-install-release.ts")).openInstallRelease(...given),
      openBoardShell: async (request) => (await import("./ssh-shell.ts")).openSshShell(request),
      hasTerminal: () => process.stdin.isTTY === true,
      askPassword: async (question) => (await import("./passwords.ts")).askPassword(question),
      readPassword: async (path) => (await import("./passwords.ts")).readPassword(path),
      findKnownFleets: async (files) => (await import("./laptop-kubeconfigs.ts")).findKnownFleets(files),
      saveKubeconfig: async (...given) => (await import("./laptop-kubeconfigs.ts")).saveKubeconfig(...given),
    },
    extend: (actions, io) => ({
      commands: {
        underBoards(boards) {
          addBoardsAddCommand(boards, actions, io);
          addApprovalCommands(boards, actions, io);
        },
      },
    }),
  };
}
