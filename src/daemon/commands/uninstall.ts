/** `bramble uninstall`: removes the service, then pods and networks, then the program. */

import { existsSync } from "node:fs";
import { readdir, rm, rmdir } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { UninstallOptions } from "#cli/cli-actions.ts";
import { defaultDataDir } from "#cli/shared-options.ts";
import { UsageError } from "#lib/errors.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { commandSucceeds, type RunCommand, runCommand } from "#platform/host/run-command.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { removePodmanService } from "#platform/podman/podman-service.ts";
import { blockedUnits, serviceDirectories } from "../lists/removals.ts";
import { hasOnlyKeptData } from "./kept-data.ts";
import { removeData } from "./remove-data.ts";
import { resetBoard } from "./reset.ts";

/** The paths that `install.sh` uses on a system without dpkg. The configuration folder is the same everywhere. */
const placed = {
  starter: "usr/local/bin/bramble",
  program: "usr/local/lib/bramble",
  unit: "etc/systemd/system/bramble.service",
  podsUnit: "etc/systemd/system/bramble-pods.service",
  dropIns: "etc/systemd/system/bramble.service.d",
  enabled: "etc/systemd/system/multi-user.target.wants/bramble.service",
  podsEnabled: "etc/systemd/system/docker.service.wants/bramble-pods.service",
  configuration: "etc/bramble",
} as const;

/** A directory that bramble has used for data contains at least one of these names. */
const ownNames = ["identity.json", "pki", "raft", "state", "slice", "pods", "alone", "native", "clock.json"];

/** Calls `progress` before each step. Throws `UsageError` if the board's pods cannot be removed. */
export async function uninstallBramble(
  { dataDir, purge, keepsData = false }: UninstallOptions,
  progress: (line: string) => void,
  { root = "/", run = runCommand }: { readonly root?: string; readonly run?: RunCommand } = {},
): Promise<void> {
  const path = (name: keyof typeof placed) => join(root, placed[name]);
  if (purge) await requireOwnDirectory(dataDir);
  if (
    existsSync(join(root, "run/systemd/system")) &&
    (await commandSucceeds(run, ["systemctl", "cat", "bramble.service"]))
  ) {
    progress("stopping the service");
    await run(["systemctl", "disable", "--now", "bramble.service"]);
    // Stop this unit after bramble.service, or it would ask bramble to stop the pods. The unit may be missing.
    await commandSucceeds(run, ["systemctl", "disable", "--now", "bramble-pods.service"]);
  }
  if (await belongsToFleet(dataDir)) {
    progress(
      `removing the board's pods and networks${purge && !keepsData ? ` and ${dataDir}` : `; what its volumes hold stays in ${dataDir}`}`,
    );
    await resetBoard({ dataDir, keepsMembership: !purge, keepsData: purge && keepsData });
  } else {
    const alone = join(dataDir, "alone");
    if (await belongsToFleet(alone)) {
      progress("removing the board's static pods and networks");
      await resetBoard({ dataDir: alone });
    }
    // Pods left by `leave --keep-pods` may still have the user's directories mounted there.
    if (purge && existsSync(dataDir)) await removeData({ dataDir, keepsData }, boardMounts);
  }
  await removePodmanService({ root, run });
  if (await commandSucceeds(run, ["dpkg-query", "--status", "bramble"])) {
    progress("removing the package");
    await run(["dpkg", "--purge", "bramble"]);
  }
  progress("removing the remaining files of the installation");
  for (const name of ["enabled", "podsEnabled", "unit", "podsUnit", "starter"] as const)
    await rm(path(name), { force: true });
  const ofCapabilities = serviceDirectories.map((directory) => join(root, directory));
  for (const directory of [path("program"), ...ofCapabilities, path("dropIns"), path("configuration")])
    await rm(directory, { recursive: true, force: true });
  // The folder stays if it contains other units.
  await rmdir(dirname(path("podsEnabled"))).catch(() => {});
  for (const unit of blockedUnits) await unblockUnit(join(root, `etc/systemd/system/${unit}.service.d`), unit, run);
  if (existsSync(join(root, "run/systemd/system"))) await run(["systemctl", "daemon-reload"]);
  // The directory stays if it contains other files.
  if (purge) await rmdir(dataDir).catch(() => {});
}

/** Refuses to purge a directory without any of bramble's files: `--data-dir` is probably mistyped. */
async function requireOwnDirectory(dataDir: string): Promise<void> {
  if (dataDir === defaultDataDir || !existsSync(dataDir)) return;
  const names = (await readdir(dataDir)).filter((name) => name !== "lost+found");
  if (names.length === 0 || names.some((name) => ownNames.includes(name))) return;
  if (await hasOnlyKeptData(dataDir)) return;
  throw new UsageError(
    `${dataDir} has files, but none of bramble's, so nothing was removed: correct --data-dir, or leave out --purge`,
  );
}

/** Disables another package's service and removes the drop-in that blocked it. The Debian package does the same. */
async function unblockUnit(dropIns: string, unit: string, run: RunCommand): Promise<void> {
  if (!existsSync(join(dropIns, "bramble.conf"))) return;
  await commandSucceeds(run, ["systemctl", "disable", `${unit}.service`]);
  await rm(join(dropIns, "bramble.conf"));
  // The folder stays if it contains other drop-ins.
  await rmdir(dropIns).catch(() => {});
}

async function belongsToFleet(dataDir: string): Promise<boolean> {
  return (await new FleetDirectory(dataDir).findIdentity()) !== undefined;
}
