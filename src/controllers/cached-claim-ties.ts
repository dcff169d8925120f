/** The leader's view of the claims that belong together. It reads a namespace again only after a change in it. */
import { type Job, jobResource } from "#api/kinds/batch/job.ts";
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import { type ClaimTies, findClaimTies, mayTieClaims } from "#api/rules/applications/claim-ties.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import type { SharedInformers } from "#client/shared-informers.ts";

/** The kinds whose templates name claims. */
export const templateResources = [...workloadResources, jobResource] as readonly Resource<Workload | Job>[];

const byNamespace = (object: ApiObject) => (mayTieClaims(object) ? [object.metadata.namespace ?? ""] : []);
const unfinishedByNamespace = (pod: Pod) => (isPodFinished(pod) ? [] : byNamespace(pod));
const byClaimNamespace = (volume: PersistentVolume) =>
  mayTieClaims(volume) ? [volume.spec.claimRef?.namespace ?? ""] : [];

/** Call it before the informers start. */
export function cacheClaimTies(informers: SharedInformers): ClaimTies {
  const indexes = [
    informers.for(persistentVolumeClaimResource).cache.indexBy(byNamespace),
    informers.for(persistentVolumeResource).cache.indexBy(byClaimNamespace),
    informers.for(podResource).cache.indexBy(unfinishedByNamespace),
    ...templateResources.map((resource) => informers.for(resource).cache.indexBy(byNamespace)),
  ];
  /** By the namespace's list of claims, so that an entry goes when that list changes. */
  const known = new WeakMap<object, { readonly lists: readonly unknown[]; readonly ties: ClaimTies }>();
  function read({ namespace }: { readonly namespace: string }): ClaimTies {
    const lists: (readonly ApiObject[])[] = indexes.map((index) => index.get(namespace));
    const [claims = []] = lists;
    const last = known.get(claims);
    if (last !== undefined && lists.every((list, place) => list === last.lists[place])) return last.ties;
    const ties = findClaimTies(lists.flat());
    known.set(claims, { lists, ties });
    return ties;
  }
  return {
    onOneBoard: (claim) => read(claim).onOneBoard(claim),
    ofOneMoment: (claim) => read(claim).ofOneMoment(claim),
    ofApplication: (application) => read(application).ofApplication(application),
    isUsed: (claim) => read(claim).isUsed(claim),
  };
}
