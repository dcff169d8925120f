import type { CommandSet } from "#cli/command-set.ts";
import { toOneLine } from "#lib/one-line.ts";
import { restrictToLinux } from "#platform/host/board-only.ts";
import { addRebootCommand } from "../cli/reboot-command.ts";
import { addReleaseCommands } from "../cli/release-commands.ts";
import type { UpgradeActions } from "../cli/upgrade-actions.ts";
import { addUpgradeCommands } from "../cli/upgrade-commands.ts";
import type { EnsureOwnerKey, FindOwnerKey } from "../contract/owner-key.ts";
import type { UploadFile } from "./open-release.ts";

export const ensureOwnerKey: EnsureOwnerKey = async () => (await import("./owner-key.ts")).ensureOwnerKey();
export const findOwnerKey: FindOwnerKey = async () => (await import("./owner-key.ts")).findOwnerKey();

export function upgradeCommands(uploadFile: UploadFile): CommandSet<UpgradeActions> {
  return {
    actions: {
      makeReleaseKey: async (secretPath, publicPath) =>
        (await import("./key-files.ts")).writeNewKey(secretPath, publicPath),
      ensureOwnerKey,
      signRelease: async (directory, options) => (await import("./sign-release.ts")).signRelease(directory, options),
      openRelease: async (...given) => (await import("./open-release.ts")).openRelease(uploadFile, ...given),
      readPublicKey: async (path) => (await import("./key-files.ts")).readPublicKey(path),
      signKeyList: async (list, keyPath) => (await import("./trusted-keys.ts")).signKeyList(list, keyPath),
      ...restrictToLinux<Pick<UpgradeActions, "keepKeys">>({
        keepKeys: async (dataDir, keys) => (await import("./trusted-keys.ts")).saveTrustedKeys(dataDir, keys),
      }),
    },
    extend: (actions, io) => ({
      commands: {
        afterTelemetry(program) {
          addUpgradeCommands(program, actions, io);
          addRebootCommand(program, actions, io);
        },
        beforeCompletion: (program) => addReleaseCommands(program, actions, io),
      },
      statusSection: ({ upgrade }) =>
        upgrade !== undefined && upgrade.done < upgrade.total
          ? {
              text: `Upgrade to ${toOneLine(upgrade.version)}: ${upgrade.phase}, ${upgrade.done} of ${upgrade.total} boards done\n`,
              about: { upgrade },
            }
          : undefined,
    }),
  };
}
