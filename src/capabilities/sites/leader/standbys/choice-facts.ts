/** Collects the facts for the choice of a standby from the leader's caches. */
import { namespaceResource } from "#api/kinds/namespace.ts";
import type { Node } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { volumeOfClaim } from "#api/rules/volumes/volume-of-claim.ts";
import { listBoardClaims } from "#capabilities/volumes/contract/standby-claims.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { indexByClaimKey, indexByNodeName } from "#controllers/indexes.ts";
import type { Filter } from "#scheduler/candidate.ts";
import type { ChoiceFacts } from "./choose-standby.ts";
import type { HeldPods } from "./held-pods.ts";
import type { Workloads } from "./workloads.ts";

export type CollectChoiceFacts = (pod: Pod, site: readonly Node[]) => ChoiceFacts;

/** `filtersFor` returns the filters that other capabilities add to the scheduler's. */
export function createFactCollector(
  informers: SharedInformers,
  held: HeldPods,
  workloads: Workloads,
  filtersFor: (pod: Pod) => readonly Filter[],
): CollectChoiceFacts {
  const podsByNode = informers.for(podResource).cache.indexBy(indexByNodeName);
  const allClaims = informers.for(persistentVolumeClaimResource).cache;
  const allVolumes = informers.for(persistentVolumeResource).cache;
  const classes = informers.for(storageClassResource).cache;
  const namespaces = informers.for(namespaceResource).cache;
  const namespaceLabels = (name: string) => namespaces.get(name)?.metadata.labels;
  const claim = (namespace: string, name: string) => allClaims.get(`${namespace}/${name}`);
  const persistentVolume = (name: string) => allVolumes.get(name);

  return (pod, site) => {
    const claims = listBoardClaims(pod, { claim, persistentVolume });
    const volumes = indexByClaimKey(pod)
      .flatMap((key) => volumeOfClaim(allClaims.get(key), persistentVolume) ?? [])
      .filter((volume) => !claims.some((one) => one.volume === volume));
    return {
      placement: { pod, volumes, namespaceLabels, filters: filtersFor(pod) },
      claims,
      classes: classes.list(),
      isPinned: workloads.findWanting(pod)?.spec.template.spec.nodeName !== undefined,
      site,
      podsOn: (board) =>
        [...podsByNode.get(board), ...held.listOn(board)].filter((other) => other !== pod && !isPodFinished(other)),
    };
  };
}
