/** Provides the objects for slices from informers, and reports which boards each change concerns. */

import { configMapResource } from "#api/kinds/config-map.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { findCondition } from "#api/meta/condition.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { type ReferencedKind, referencesOf } from "#api/pod-references.ts";
import { versionOfKubelet } from "#api/release-version.ts";
import { boardsToReclaim } from "#api/rules/volumes/reclaiming.ts";
import { parseVoterOnlyRecord, voterOnlyRecordName } from "#api/rules/voter-only.ts";
import { fleetNamesMap } from "#api/services/cluster-dns.ts";
import { boardLabel } from "#api/volume-names.ts";
import { oldAndNewObjects } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SliceHooks } from "../slice-hooks.ts";
import { Peers } from "./peers.ts";
import type { SliceSource } from "./plan.ts";
import { type FleetVoter, isSameForBoard, peerNode } from "./reductions.ts";

const byNodeName = (pod: Pod): readonly string[] => (pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName]);
const byReference = (pod: Pod): readonly string[] =>
  referencesOf(pod).map(({ kind, name }) => referenceKey(kind, pod.metadata.namespace ?? "", name));
/** Index keys of a volume: the board that holds its directory, and the boards that must reclaim it. */
const byBoard = (volume: PersistentVolume): readonly string[] => {
  const board = volume.metadata.labels?.[boardLabel];
  return [...(board === undefined ? [] : [board]), ...boardsToReclaim(volume)];
};

const byNamespace = ({ metadata }: ApiObject): readonly string[] => [metadata.namespace ?? ""];

export interface InformerSource extends SliceSource {
  readonly pods: Informer<Pod>;
  readonly nodeInformer: Informer<Node>;
}

/** Calls `onTouched` with each board whose slice may have changed, or with undefined if all may have. */
export function informerSource(
  informers: SharedInformers,
  voters: () => readonly FleetVoter[],
  hooks: readonly SliceHooks[],
  onTouched: (board: string | undefined) => void,
): InformerSource {
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const volumes = informers.for(persistentVolumeResource);
  const namespaces = informers.for(namespaceResource);
  const policies = informers.for(networkPolicyResource);
  const referenced: Readonly<Record<ReferencedKind, Informer<ApiObject>>> = {
    ConfigMap: informers.for(configMapResource),
    Secret: informers.for(secretResource),
    PersistentVolumeClaim: informers.for(persistentVolumeClaimResource),
  };
  const podsByNode = pods.cache.indexBy(byNodeName);
  const podsByReference = pods.cache.indexBy(byReference);
  const podsByNamespace = pods.cache.indexBy(byNamespace);
  const policiesByNamespace = policies.cache.indexBy(byNamespace);
  const volumesByBoard = volumes.cache.indexBy(byBoard);

  const touch = (boards: readonly string[]) => {
    for (const board of new Set(boards)) onTouched(board);
  };
  const touchAll = () => onTouched(undefined);
  const touchUsersOf = (kind: ReferencedKind, namespace = "", name = "") =>
    touch(podsByReference.get(referenceKey(kind, namespace, name)).flatMap(byNodeName));
  const touchNamespace = (namespace = "") => touch(podsByNamespace.get(namespace).flatMap(byNodeName));
  let peers: Peers | undefined;
  const configMaps = informers.for(configMapResource);
  const describeVoter = (voter: FleetVoter): FleetVoter => {
    const { status } = nodes.cache.get(voter.node) ?? {};
    const record = configMaps.cache.get(objectKey({ metadata: voterOnlyRecordName(voter.node) }));
    const version = status
      ? versionOfKubelet(status.nodeInfo.kubeletVersion)
      : record && parseVoterOnlyRecord(record)?.version;
    return { ...voter, version, isOffline: findCondition(status?.conditions, "Ready")?.status === "Unknown" };
  };
  const relayVoters = () => voters().map(describeVoter);
  let knownVoters: readonly FleetVoter[] = [];
  const touchIfVotersDiffer = () => {
    const before = knownVoters;
    knownVoters = relayVoters();
    if (!sameJson(before, knownVoters)) touchAll();
  };
  nodes.onChange(touchIfVotersDiffer);
  configMaps.onChange(touchIfVotersDiffer);

  pods.onChange((change) => {
    // Skips updates that change nothing for the board, such as its own status reports.
    if (change.type === "updated" && isSameForBoard(change.old, change.object)) return;
    touch(oldAndNewObjects(change).flatMap(byNodeName));
  });
  nodes.onChange((change) => {
    const before = change.type === "updated" ? change.old : undefined;
    const after = change.object;
    const isSameForPeers =
      before !== undefined && peerNode(before).metadata.resourceVersion === peerNode(after).metadata.resourceVersion;
    if (!isSameForPeers) {
      peers = undefined;
      touchAll();
    }
    // Always update the slice of the changed Node's own board at once.
    onTouched(after.metadata.name);
  });
  volumes.onChange((change) => {
    touch(oldAndNewObjects(change).flatMap(byBoard));
    const { claimRef } = change.object.spec;
    if (claimRef?.name !== undefined) touchUsersOf("PersistentVolumeClaim", claimRef.namespace, claimRef.name);
  });
  for (const kind of ["ConfigMap", "Secret", "PersistentVolumeClaim"] as const) {
    referenced[kind].onChange(({ object: { metadata } }) => touchUsersOf(kind, metadata.namespace, metadata.name));
  }
  referenced.ConfigMap.onChange(({ key }) => {
    if (key === `${fleetNamesMap.namespace}/${fleetNamesMap.name}`) touchAll();
  });
  policies.onChange(({ object }) => touchNamespace(object.metadata.namespace));
  namespaces.onChange((change) => {
    const { name, labels } = change.object.metadata;
    const isSame = change.type === "updated" && sameJson(change.old.metadata.labels, labels);
    if (!isSame && policies.cache.size > 0) touchNamespace(name);
  });

  return {
    pods,
    hooks,
    nodeInformer: nodes,
    node: (name) => nodes.cache.get(name),
    peers() {
      peers ??= new Peers(nodes.cache.values());
      return peers;
    },
    podsOn: (board) => podsByNode.get(board),
    referenced: (kind, namespace, name) => referenced[kind].cache.get(`${namespace}/${name}`),
    volume: (name) => volumes.cache.get(name),
    volumesOn: (board) => volumesByBoard.get(board),
    voters: relayVoters,
    namespace: (name) => namespaces.cache.get(name),
    policiesIn: (namespace) => policiesByNamespace.get(namespace),
  };
}

function referenceKey(kind: ReferencedKind, namespace: string, name: string): string {
  return `${kind} ${namespace}/${name}`;
}
