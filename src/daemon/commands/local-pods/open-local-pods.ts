/** Connects `bramble local` to this machine: its data directory, its engine, and the bramble that may run here. */

import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { RestartRecords } from "#agent/engine/restart-records.ts";
import { withRestarts } from "#agent/engine/with-restarts.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { LocalPods } from "#cli/local/local-pods.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";
import { requireEngine } from "#platform/docker/docker-runtime.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { isBrambleRunning } from "#platform/host/local-commands.ts";
import { systemClock as clock } from "#platform/host/system-clock.ts";
import { boardDataDir } from "./board-of-fleet.ts";
import { enginePods } from "./engine-pods.ts";
import { withEngineTimeout } from "./local-context.ts";
import { readSlicePods, readStaticPods } from "./stored-pods.ts";

const pingTimeoutMs = 5_000;
/** The directory for temporary files. It is in memory, so it is writable even if the SD card is full or read-only. */
const scratchDir = "/run";

/** Opens this board's pods, or throws `UsageError`. Damaged files only warn: most commands need only the engine. */
export async function openLocalPods(dataDir: string, warn: (line: string) => void): Promise<LocalPods> {
  if (process.geteuid?.() !== 0) throw new UsageError("only root may use the pods of this board: run this with sudo");
  const directory = boardDataDir(dataDir);
  if (directory === undefined)
    throw new UsageError(`${dataDir} belongs to no fleet: run this on a board, or name its --data-dir`);
  const socketPath = engineSocketPath(process.env);
  await withEngineTimeout(clock, requireEngine(socketPath), pingTimeoutMs);

  const node = await new FleetDirectory(directory).readIdentity().then(
    (identity) => identity.node,
    (error: unknown) => {
      warn(messageOf(error));
      return hostname();
    },
  );
  const orNone = (reading: Promise<readonly Pod[]>) =>
    reading.catch((error: unknown) => {
      warn(`cannot read the specifications of pods (${messageOf(error)}), so pods without containers are missing`);
      return [];
    });
  const hasSlice = existsSync(join(directory, "slice"));
  const stored = [
    ...(hasSlice ? await orNone(readSlicePods(directory, node, scratchDir)) : []),
    ...(await orNone(readStaticPods(directory, node))),
  ];
  const runtime = withRestarts(await openRuntime(socketPath), RestartRecords.follow(directory));
  return enginePods({ node, runtime, stored, clock, terminal: process, isBrambleRunning, kill });
}

function kill(pid: number): void {
  try {
    if (pid > 0) process.kill(pid, "SIGKILL");
  } catch (error) {
    const hasEnded = hasErrorCode(error, "ESRCH");
    if (!hasEnded) throw error;
  }
}
