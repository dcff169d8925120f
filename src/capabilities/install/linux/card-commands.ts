import type { EnsureOwnerKey } from "#capabilities/upgrades/contract/owner-key.ts";
import type { CommandSet } from "#cli/command-set.ts";
import type { CardActions } from "../cli/card-actions.ts";
import { addCardCommands } from "../cli/card-commands.ts";

export function cardCommands(ensureOwnerKey: EnsureOwnerKey): CommandSet<CardActions> {
  return {
    actions: {
      ensureOwnerKey,
      readCard: async (path) => (await import("./card-files.ts")).readCard(path),
      findKnownFleets: async (files) => (await import("./laptop-kubeconfigs.ts")).findKnownFleets(files),
      openInstallRelease: async (...given) => (await import("./open-install-release.ts")).openInstallRelease(...given),
      requireCardSpace: async (...given) => (await import("./card-files.ts")).requireCardSpace(...given),
      writeCard: async (...given) => (await import("./card-files.ts")).writeCard(...given),
      requestSignIn: async (...given) => (await import("./laptop-sign-in.ts")).requestSignIn(...given),
      completeSignIn: async (server) => (await import("./laptop-sign-in.ts")).completeSignIn(server),
    },
    extend: (actions, io) => ({ commands: { afterToken: (program) => addCardCommands(program, actions, io) } }),
  };
}
