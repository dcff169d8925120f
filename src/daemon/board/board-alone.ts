/**
 * Runs static pods on a board that has not joined a fleet. Until it joins, the board acts as a member of a fleet
 * without voters, whose files are in a separate directory.
 */
import { existsSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import { defaultPorts } from "#api/services/kept-ports.ts";
import { defaultPodCidr, type RunOptions } from "#cli/cli-actions.ts";
import { silentLogger } from "#lib/logger.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { boardCipher } from "#platform/level/board-cipher.ts";
import { LevelSliceStore } from "#platform/level/level-slice-store.ts";
import { createFleetAuthority } from "#platform/pki/fleet-authority.ts";
import { foundingFiles } from "../commands/founding-files.ts";
import { describeBoard, newVoterId, thisMachine } from "../commands/new-board.ts";
import { resetBoard } from "../commands/reset.ts";

/** The range that a fleet gives its first board. */
const podCIDR = "10.42.1.0/24";
const fleet = "none";
const joinedCheckMs = 5_000;

function identityPath(dataDir: string): string {
  return join(dataDir, "identity.json");
}

type RunMember = (options: RunOptions, stop: AbortSignal) => Promise<void>;

/**
 * Runs the board with `run` while it has static pod manifests but no fleet. Returns `stopped` if the process was asked
 * to stop, or `joined` if the board can now run in its fleet.
 */
export async function runAlone(options: RunOptions, run: RunMember): Promise<"stopped" | "joined"> {
  const path = await openBoardAlone(options);
  if (path === undefined) return "joined";
  const joined = new AbortController();
  const timer = setInterval(() => {
    if (existsSync(identityPath(options.dataDir))) joined.abort("the board has joined a fleet");
  }, joinedCheckMs);
  await run({ ...options, dataDir: path }, joined.signal);
  clearInterval(timer);
  if (!joined.signal.aborted) return "stopped";
  await openBoardAlone(options);
  return "joined";
}

/**
 * Returns the data directory for running without a fleet, creating it if needed. Undefined with a fleet or no
 * manifests.
 */
export async function openBoardAlone({
  dataDir,
  staticPods,
}: Pick<RunOptions, "dataDir" | "staticPods">): Promise<string | undefined> {
  const path = join(dataDir, "alone");
  if (existsSync(identityPath(dataDir))) {
    // Remove the standalone state: the board has joined a fleet, in which its pods get other addresses.
    if (existsSync(identityPath(path))) await resetBoard({ dataDir: path });
    return undefined;
  }
  const { path: folder, url } = staticPods;
  if (url === undefined && (folder === undefined || !existsSync(folder))) return undefined;
  if (!existsSync(identityPath(path))) await createStandaloneFleet(path);
  return path;
}

async function createStandaloneFleet(path: string): Promise<void> {
  const { node, address } = describeBoard({}, thisMachine);
  const founder = { fleet, node, address, ports: defaultPorts, podCidr: defaultPodCidr, bootstrap: false };
  const files = await foundingFiles({ ...founder, voterId: newVoterId(node) }, await createFleetAuthority(fleet));
  await mkdir(path, { recursive: true, mode: 0o700 });
  const slice = await LevelSliceStore.open(join(path, "slice"), boardCipher(files.pki.keyPem), silentLogger);
  const metadata = { name: node, uid: node, resourceVersion: "1" };
  await slice.replace([{ apiVersion: "v1", kind: "Node", metadata, spec: { podCIDR }, status: {} }]);
  await slice.close();
  // Write the identity last, because its presence marks the directory as complete.
  const identity = { formatVersion: 1 as const, ...founder, voters: [], members: [] };
  await new FleetDirectory(path).write({ identity, pki: files.pki });
}
