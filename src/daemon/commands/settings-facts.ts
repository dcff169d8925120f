/** Reads the facts about this machine that `bramble run` and `bramble config check` need to validate the settings. */
import { existsSync } from "node:fs";
import { access, constants, stat, statfs } from "node:fs/promises";
import { totalmem } from "node:os";
import { dirname, join } from "node:path";
import type { CliActions, SettingsFacts } from "#cli/cli-actions.ts";
import { defaultDataDir } from "#cli/shared-options.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";

export const readSettingsFacts: CliActions["settingsFacts"] = async ({ dataDir, auditLog }) => {
  const auditFault = auditLog === undefined ? undefined : await whyNotWritable(auditLog, "file");
  const disk = await statfs(dataDir).catch(() => undefined);
  return {
    ...(await readBoardSettings(dataDir)),
    ...(auditFault !== undefined && { auditFault }),
    memoryBytes: totalmem(),
    ...(disk !== undefined && disk.blocks > 0 && { storageBytes: disk.blocks * disk.bsize }),
  };
};

async function readBoardSettings(dataDir: string): Promise<SettingsFacts> {
  const directory = new FleetDirectory(dataDir);
  try {
    const identity = await directory.findIdentity();
    if (identity === undefined) {
      const hasFleet = existsSync(join(defaultDataDir, "identity.json"));
      return { noFleet: { message: directory.noFleetMessage, ...(hasFleet && { fleetIn: defaultDataDir }) } };
    }
    const { ports, voterId, sharedBroker } = identity;
    return { board: { ports, isVoter: voterId !== undefined, hasSharedBroker: sharedBroker !== undefined } };
  } catch (thrown) {
    if (hasErrorCode(thrown, "EACCES")) return {};
    return { dataFault: { cause: thrown instanceof UsageError ? "content" : "path", message: messageOf(thrown) } };
  }
}

/** Returns why a path, or its parent if it is missing, is not writable. Ignores EACCES: the board runs as root. */
async function whyNotWritable(path: string, expected: "file" | "directory"): Promise<string | undefined> {
  try {
    if ((await stat(path)).isDirectory() && expected === "file") return "it is a directory";
    await access(path, constants.W_OK);
    return undefined;
  } catch (thrown) {
    if (hasErrorCode(thrown, "EACCES")) return undefined;
    const isMissing = hasErrorCode(thrown, "ENOENT") && dirname(path) !== path;
    return isMissing ? whyNotWritable(dirname(path), "directory") : messageOf(thrown);
  }
}
