/** Finds the data that a reset would erase and that exists nowhere else. What the fleet does not confirm counts as that. */
import { existsSync } from "node:fs";
import type { LocalLosses, ResetOptions } from "#cli/cli-actions.ts";
import { FleetDirectory } from "#platform/host/fleet-directory.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { type Loss, listLosses } from "#protocol/telemetry/data-losses.ts";
import type { ClaimOverview, DirectoryOverview, Overview } from "#protocol/telemetry/overview.ts";
import { type LocalData, readLocalData } from "../lists/data-folders.ts";
import { readVoterRecord } from "../voter/voter-record.ts";
import { readOwnNode } from "./own-node.ts";

const answerMsMax = 5_000;

const fleetState: Loss = {
  subject: "The fleet's state",
  lost: "all objects and Secrets that no snapshot, backup or other voter has",
};

export async function findLocalLosses(
  { dataDir, keepsData = false, keepsPods = false }: ResetOptions,
  readOverview: (dataDir: string) => Promise<Overview | undefined> = askFleet,
): Promise<LocalLosses> {
  const directory = new FleetDirectory(dataDir);
  await directory.requireReadable();
  const identity = await directory.findIdentity().catch(() => undefined);
  const { directories, backlogs } = keepsData
    ? { directories: [], backlogs: [] }
    : await readLocalData(dataDir, keepsPods);
  const record = identity?.voterId === undefined ? undefined : await readVoterRecord(dataDir);
  // The fleet's answer would describe the original of a cloned card.
  const isClone = existsSync(directory.cloneMarkPath);
  const isAsked =
    identity !== undefined && !isClone && (directories.length + backlogs.length > 0 || record !== undefined);
  const overview = isAsked ? await readOverview(dataDir) : undefined;
  const mayBeLastVoter = record !== undefined && (record.others.length === 0 || overview === undefined);
  return {
    losses: [
      ...(mayBeLastVoter ? [fleetState] : []),
      ...judgeDirectories(identity?.node ?? "", directories, overview),
      ...backlogs,
    ],
    hasFleetAnswered: overview !== undefined,
  };
}

/** The disk decides what is listed, because the fleet may not know all of it, and a reset spares other disks. */
function judgeDirectories(
  node: string,
  found: LocalData["directories"],
  overview: Overview | undefined,
): readonly Loss[] {
  const claims: ClaimOverview[] = [];
  const directories: DirectoryOverview[] = [];
  const ownClaims = overview?.claims.filter((claim) => claim.node === node && claim.isMissing !== true) ?? [];
  for (const { key, subject, claim } of found) {
    const known = overview?.directories?.find((each) => each.node === node && each.key === key);
    const bound = ownClaims.find(({ namespace, name }) => `${namespace}/${name}` === claim);
    if (known === undefined && bound !== undefined) claims.push(bound);
    else directories.push(known ?? { node, key, subject });
  }
  return listLosses(node, { claims, directories });
}

async function askFleet(dataDir: string): Promise<Overview | undefined> {
  const late = Promise.withResolvers<undefined>();
  const cancel = systemClock.after(answerMsMax, () => late.resolve(undefined));
  const answer = readOwnNode(dataDir, { withOverview: true }).catch(() => undefined);
  return (await Promise.race([answer, late.promise]).finally(cancel))?.overview;
}
