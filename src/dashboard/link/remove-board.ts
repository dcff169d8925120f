/** The requests of `bramble boards remove`. Each function throws `ApiError`. */

import {
  type FleetVoters,
  fleetVotersSchema,
  removeBoardPath,
  removeVoterPath,
  transferPath,
  votersPath,
} from "#protocol/operations-exchange.ts";
import { type Loss, listLosses } from "#protocol/telemetry/data-losses.ts";
import { overviewPath, overviewSchema } from "#protocol/telemetry/overview.ts";
import type { KubeApi } from "./kube-api.ts";

export interface RemovalFacts {
  readonly voters: FleetVoters;
  readonly losses: readonly Loss[];
}

export async function readRemovalFacts(api: KubeApi, node: string): Promise<RemovalFacts> {
  const read = async (path: string) => (await api.request({ method: "GET", path })).body;
  const [voters, overview] = await Promise.all([read(votersPath), read(overviewPath)]);
  return { voters: fleetVotersSchema.parse(voters), losses: listLosses(node, overviewSchema.parse(overview)) };
}

export async function handOverLeadership(api: KubeApi, voter: string): Promise<void> {
  await api.request({ method: "POST", path: transferPath, body: { voter } });
}

export async function removeBoard(api: KubeApi, node: string, isVoter: boolean): Promise<void> {
  if (isVoter) await api.request({ method: "POST", path: removeVoterPath, body: { voter: node } });
  await api.request({ method: "POST", path: removeBoardPath, body: { node } });
}
