/**
 * Keeps a clone of another board idle, as after an SD card was cloned. The clone runs no pods, has no network and does
 * not connect to the fleet, even after a reboot, until an administrator intervenes.
 */

import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { type Clock, delay } from "#lib/clock.ts";
import type { Logger } from "#lib/logger.ts";
import type { Fault } from "#lib/parts/fault.ts";
import { HealthTable } from "#lib/parts/health-table.ts";
import { resetKeepingData } from "#lib/reset-advice.ts";
import { combineParts, startLoop } from "#platform/board/board-part.ts";
import { engineSocketPath } from "#platform/docker/engine-socket.ts";
import { openRuntime } from "#platform/docker/open-runtime.ts";
import type { BoardIdentity } from "#platform/host/board-identity.ts";
import type { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { removeServers } from "../commands/reset.ts";
import { startHealthRecord } from "./parts/health-record.ts";
import { stopPods } from "./stop-pods.ts";

const checkMs = 2_000;

/** Resolves when the signal aborts, or when the clone's marker file is removed. */
export async function idleAsClone(
  { node, ports }: BoardIdentity,
  { path: dataDir, cloneMarkPath }: FleetDirectory,
  { clock, log }: { readonly clock: Clock; readonly log: Logger },
  signal: AbortSignal,
): Promise<void> {
  const context = { node, clock, log, health: new HealthTable(clock) };
  const fault = cloneFault(node, (await readFile(cloneMarkPath, "utf8")).trim(), cloneMarkPath);
  log.error("this board is a clone of another one, and runs no pods", { message: fault.message, remedy: fault.remedy });
  context.health.set("identity", [fault]);
  const reconcile = async () => {
    // Removes the network first, because the clone's tunnel takes the original's packets.
    await removeServers(dataDir, ports.wireguard);
    await stopPods(await openRuntime(engineSocketPath(process.env)));
    return undefined;
  };
  const failure: Fault = {
    ...fault,
    reason: "CopyStillRuns",
    message: "this machine is a clone of another board, and its pods cannot be stopped",
  };
  const parts = combineParts(startHealthRecord(context), startLoop({ name: "pods", failure, reconcile }, context));
  while (!signal.aborted && existsSync(cloneMarkPath)) await delay(clock, checkMs, signal).catch(() => {});
  await parts.stop();
  context.health.stop();
}

function cloneFault(node: string, first: string, markPath: string): Fault {
  return {
    reason: "IdentityRefused",
    message: `this machine is a copy of the board ${node} at ${first}, as with a cloned card; the fleet keeps that one, and this one runs no pods`,
    remedy: `stop bramble here, run \`${resetKeepingData}\`, and join under another name; or, to replace the other board, switch that board off permanently and remove ${markPath}`,
    condition: "Ready",
    isSteady: true,
  };
}
