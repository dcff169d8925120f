/** Adds to the voters what boards need to plan their tunnels: whether notes are passed on, and which relays are offline. */
import { programLacks, programOf } from "#api/declared-features.ts";
import type { ConfigMap } from "#api/kinds/config-map.ts";
import type { Node } from "#api/kinds/node.ts";
import { findCondition } from "#api/meta/condition.ts";
import { parseVoterOnlyRecord, voterOnlyRecordName } from "#api/rules/voter-only.ts";
import type { FleetVoter } from "./reductions.ts";

interface Cache<T> {
  get(key: string): T | undefined;
}

export function describeRelays(
  voters: readonly FleetVoter[],
  nodes: Cache<Node>,
  configMaps: Cache<ConfigMap>,
): readonly FleetVoter[] {
  const programOfVoter = (voter: string) => {
    const node = nodes.get(voter);
    if (node !== undefined) return programOf(node);
    const { namespace, name } = voterOnlyRecordName(voter);
    const record = configMaps.get(`${namespace}/${name}`);
    return (record && parseVoterOnlyRecord(record)) ?? {};
  };
  if (voters.some(({ node }) => programLacks(programOfVoter(node), "QuietTunnels"))) return voters;
  return voters.map((voter) => {
    const ready = findCondition(nodes.get(voter.node)?.status.conditions, "Ready");
    return { ...voter, passesNotes: true, isOffline: ready?.status === "Unknown" };
  });
}
