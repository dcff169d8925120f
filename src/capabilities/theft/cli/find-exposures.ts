/** Finds everything that a stolen board had, as far as the fleet can still know it. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { type Secret, secretResource } from "#api/kinds/secret.ts";
import { backupScheduleResource } from "#capabilities/backups/contract/backup-schedule.ts";
import { readOriginal } from "#capabilities/rollouts/contract/values/stamped-copies.ts";
import type { Values } from "#capabilities/rollouts/contract/values/variant.ts";
import { fetchVoters } from "#cli/voter-commands.ts";
import type { ApiClient } from "#client/api-client.ts";
import { objectKey } from "#client/object-cache.ts";
import { createSender } from "#client/reply.ts";
import { messageOf } from "#lib/errors.ts";
import { fetchCertificates } from "#protocol/access/certificates.ts";
import {
  digestValues,
  type Holding,
  type HoldingFinder,
  holdingsOfPods,
  type StolenBoard,
  secretHolding,
  uniqueHoldings,
} from "../contract/holding.ts";
import { lostBoardNoteName, readLostBoardNote } from "../contract/lost-board-note.ts";
import { type FleetPods, noteReaders } from "../contract/stolen-values.ts";
import { type Exposure, type FleetSecrets, rootCaMap, toExposure, unknownHolding } from "../contract/theft-record.ts";

export interface BoardFacts {
  readonly name: string;
  readonly node: Node | undefined;
  /** Whether the board is a voter, or the fleet remembers that it was one. */
  readonly wasVoter: boolean;
  /** The holdings of the board's pods, as the leader recorded them when the board went offline. */
  readonly noted: readonly Holding[] | undefined;
}

export async function readBoardFacts(client: ApiClient, name: string): Promise<BoardFacts> {
  const api = client.transport;
  const { voters } = await fetchVoters(api);
  const recordedVoters = (await fetchCertificates(createSender(api))).voters;
  const note = await client.find(configMapResource, lostBoardNoteName(name));
  return {
    name,
    node: await client.find(nodeResource, { name }),
    wasVoter: voters.some(({ node }) => node === name) || recordedVoters.includes(name),
    noted: note && (readLostBoardNote(note) ?? [unknownHolding("pods", "the Secrets of pods that were evicted")]),
  };
}

export interface Fleet extends FleetSecrets, FleetPods {
  readonly secrets: readonly Secret[];
  /** All Secrets and ConfigMaps. */
  readonly values: readonly Values[];
}

export async function readFleet(client: ApiClient): Promise<Fleet> {
  const { items: secrets } = await client.list(secretResource);
  const { items: maps } = await client.list(configMapResource);
  const { items: nodes } = await client.list(nodeResource);
  const byKey = {
    Secret: new Map(secrets.map((secret) => [objectKey(secret), secret])),
    ConfigMap: new Map(maps.map((map) => [objectKey(map), map])),
  };
  return {
    secrets,
    values: [...secrets, ...maps],
    rootCa: byKey.ConfigMap.get(objectKey({ metadata: rootCaMap })),
    schedules: (await client.list(backupScheduleResource)).items,
    pods: (await client.list(podResource)).items,
    secret: (namespace, name) => byKey.Secret.get(`${namespace}/${name}`),
    findValues: (kind, namespace, name) => byKey[kind].get(`${namespace}/${name}`),
    board: (name) => ({ name, labels: nodes.find(({ metadata }) => metadata.name === name)?.metadata.labels }),
  };
}

export async function findExposures(
  client: ApiClient,
  { name, node, wasVoter, noted = [] }: BoardFacts,
  finders: readonly HoldingFinder[],
): Promise<readonly Exposure[]> {
  const fleet = await readFleet(client);
  const pods = fleet.pods.filter(({ spec }) => spec.nodeName === name);
  const holdings = [...(wasVoter ? holdingsOfVoter(fleet) : []), ...noted, ...holdingsOfPods(pods)];
  if (node === undefined && !wasVoter)
    holdings.push(unknownHolding("node", "possibly more than is listed, because its Node had been deleted"));
  const list: StolenBoard["list"] = async (resource) => (await client.list(resource)).items;
  for (const { subject, find } of finders) {
    try {
      holdings.push(...(await find({ name, node, holdings, list })));
    } catch (error) {
      const what = `${subject}, which could not be listed (${messageOf(error)})`;
      holdings.push(unknownHolding(subject.toLowerCase().replaceAll(" ", "-"), what));
    }
  }
  const exposures = uniqueHoldings(holdings).map((holding) =>
    noteReaders(toExposure(withConfigMapDigests(holding, fleet), fleet), fleet),
  );
  return wasVoter ? [fleetKeysExposure(fleet), ...exposures] : exposures;
}

function withConfigMapDigests(holding: Holding, fleet: Fleet): Holding {
  const { values, digests } = holding;
  if (values?.kind !== "ConfigMap" || digests !== undefined) return holding;
  const map = fleet.findValues(values.kind, values.namespace, values.name);
  return { ...holding, digests: map && digestValues(map) };
}

function fleetKeysExposure({ rootCa }: FleetSecrets): Exposure {
  return {
    id: "keys/fleet",
    what: "the keys of the CA, of tokens and of Secrets",
    advice:
      "The thief can become an administrator. Run `bramble rekey` first; then move backups to a new repository, and replace the Secrets.",
    caPem: rootCa?.data?.["ca.crt"] ?? "",
  };
}

/** A voter has all Secrets, and the values of all pods. The fleet's own tokens are left out: `bramble rekey` ends them. */
function holdingsOfVoter({ secrets, pods, secret: find }: Fleet): readonly Holding[] {
  const hasOriginal = (copy: Secret) => {
    const { namespace = "", name = "" } = readOriginal(copy)?.metadata ?? {};
    return find(namespace, name) !== undefined;
  };
  const ownType =
    /^(kubernetes\.io\/service-account-token|bootstrap\.kubernetes\.io\/token|bramble\.io\/(dashboard-.*|stolen-board))$/;
  const ofSecrets = secrets
    .filter(({ type = "", data = {} }) => !ownType.test(type) && Object.keys(data).length > 0)
    // A copy is listed with its original, unless that is gone.
    .filter((secret) => !hasOriginal(secret))
    .map(({ metadata: { namespace = "", name } }) => secretHolding(namespace, name, "a Secret in the fleet's state"));
  return [...ofSecrets, ...holdingsOfPods(pods).filter(({ values }) => values !== undefined)];
}
