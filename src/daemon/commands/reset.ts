/** `bramble reset`: removes this board's pods, network and data. */

import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { removeDeadLinks, removeIfEmpty, systemLogDirectory } from "#agent/logs/log-links.ts";
import { pauseImage } from "#agent/pause-image/pause-name.ts";
import { label } from "#agent/pod/observed-pod.ts";
import { type Runtime, RuntimeUnavailableError } from "#agent/ports/runtime.ts";
import { defaultPorts } from "#api/services/kept-ports.ts";
import type { ResetOptions } from "#cli/cli-actions.ts";
import { defaultDataDir } from "#cli/shared-options.ts";
import { TerminalError, UsageError } from "#lib/errors.ts";
import { silentLogger } from "#lib/logger.ts";
import { keptLogsDirectory } from "#platform/docker/docker-runtime.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import { FleetDirectory, identityFile } from "#platform/host/fleet-directory.ts";
import { removeNetwork } from "#platform/host/network/start-network.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { boardMounts } from "#platform/host/volumes/board-mounts.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { LevelStateBackend } from "#platform/level/level-state-backend.ts";
import { DamagedStateError } from "#store/layout.ts";
import { stopPods } from "../board/stop-pods.ts";
import { dataFolders } from "../lists/data-folders.ts";
import { serverRemovals, serviceDirectories } from "../lists/removals.ts";
import { hasOnlyKeptData } from "./kept-data.ts";
import { emptyDirectory, removeData } from "./remove-data.ts";

/**
 * Resets the board. Throws `UsageError` before any change if it has neither a fleet nor kept data, bramble runs, or the
 * engine is down.
 */
export async function resetBoard(options: ResetOptions): Promise<void> {
  const { dataDir, keepsMembership = false, keepsData = false, keepsPods = false } = options;
  const directory = new FleetDirectory(dataDir);
  await directory.requireReadable();
  // An earlier reset has removed the pods and the network.
  if (await hasOnlyKeptData(dataDir)) return removeData(options, boardMounts);
  const { ports, voterOnly } = await readIdentityForReset(directory, keepsData);
  await requireStopped(directory);
  // A voter-only machine has no containers and no pod network to remove, but may have data from its time as a board.
  if (voterOnly) return keepsMembership ? undefined : emptyDirectory(dataDir, keepsData ? dataFolders : []);
  if (!keepsPods) await removePods(engineSocketPath(process.env), { keepsLogs: keepsMembership, keepsData });
  await removeServers(dataDir, ports.wireguard);
  await removeData(options, boardMounts);
  // After leaving the fleet, the service runs the packaged version again. Kept data needs the version that wrote it.
  if (dataDir === defaultDataDir && !keepsMembership && !keepsData && !keepsPods)
    for (const path of serviceDirectories) await rm(path, { recursive: true, force: true });
}

/** A board whose identity is damaged can be reset too, but only with its data kept. */
async function readIdentityForReset(
  directory: FleetDirectory,
  keepsData: boolean,
): Promise<Pick<BoardIdentity, "ports" | "voterOnly">> {
  try {
    return await directory.readIdentity();
  } catch (thrown) {
    const text = await readFile(join(directory.path, identityFile)).catch(() => undefined);
    if (text === undefined || !keepsData) throw thrown;
    return { ports: defaultPorts };
  }
}

/** Removes the servers and the network that keep serving pods while bramble is stopped. */
export async function removeServers(dataDir: string, listenPort: number): Promise<void> {
  for (const remove of serverRemovals) await remove();
  await removeNetwork({ dataDir, listenPort, clock: systemClock, log: silentLogger });
}

/** Throws `UsageError` if `bramble run` is using the directory, which its lock on the slice database shows. */
export async function requireStopped(directory: FleetDirectory): Promise<void> {
  const { path: dataDir } = directory;
  const identity = await directory.findIdentity().catch(() => undefined);
  if (identity?.voterOnly) return requireVoterStopped(dataDir);
  // Nothing is decrypted, so the board's key is not needed, which may be lost.
  const cipher = boardCipher("unused");
  try {
    const slice = await LevelSliceStore.open(join(dataDir, "slice"), cipher, silentLogger);
    await slice.close();
  } catch (cause) {
    // Only `TerminalError` means that a process has locked the database. Ignore others, such as a full disk.
    if (!(cause instanceof TerminalError)) return;
    throw new UsageError(`bramble is running in ${dataDir}: stop it first, with \`systemctl stop bramble\``, { cause });
  }
}

async function requireVoterStopped(dataDir: string): Promise<void> {
  try {
    await (await LevelStateBackend.open(join(dataDir, "state"))).close();
  } catch (cause) {
    if (cause instanceof TerminalError && !(cause instanceof DamagedStateError))
      throw new UsageError(`bramble is running in ${dataDir}: stop it first, with \`systemctl stop bramble\``, {
        cause,
      });
  }
}

/** Data that stays must be whole, and some programs, such as Redis, write theirs only when they are asked to end. */
export async function removeContainers(runtime: Runtime, keepsData: boolean): Promise<void> {
  if (keepsData) await stopPods(runtime);
  for (const { id } of await runtime.list(label.uid)) await runtime.remove(id);
}

export async function removePods(socketPath: string, { keepsLogs = false, keepsData = false } = {}): Promise<void> {
  const runtime = await openRuntime(socketPath);
  try {
    await removeContainers(runtime, keepsData);
    for (const image of await runtime.images()) if (image.names.includes(pauseImage)) await runtime.removeImage(image);
    await removeDeadLinks(systemLogDirectory);
    for (const folder of ["pods", "containers"]) await removeIfEmpty(join(systemLogDirectory, folder), 1);
    if (!keepsLogs) await rm(await keptLogsDirectory(socketPath), { recursive: true, force: true });
  } catch (cause) {
    if (!(cause instanceof RuntimeUnavailableError)) throw cause;
    throw new UsageError(`${cause.message}: start it, so that the board's pods can be removed`, { cause });
  }
}
