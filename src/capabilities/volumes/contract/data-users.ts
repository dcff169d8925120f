/** Shows a voter all pods that use data on boards: those of the API, and those that boards start themselves. */
import type { PersistentVolumeClaim } from "#api/kinds/persistent-volume-claim.ts";
import type { Pod } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ClaimName } from "./claim-groups.ts";

/** Reads from a kind the pods that boards start themselves, which are not in the API. */
export interface RunReader<T extends ApiObject> {
  readonly resource: Resource<T>;
  /** Returns one pod for each board, whether or not a run is under way there. It has no uid. */
  listPods(object: T, hasClaim: (claim: ClaimName) => boolean): readonly Pod[];
}

interface Caches<T> {
  readonly pods: { values(): Iterable<Pod> };
  readonly claims: { get(key: string): PersistentVolumeClaim | undefined };
  /** The objects of the reader's kind. */
  readonly owners: { values(): Iterable<T> };
}

export interface DataUsers {
  values(): Iterable<Pod>;
}

export function joinDataUsers<T extends ApiObject>(runs: RunReader<T>, { pods, claims, owners }: Caches<T>): DataUsers {
  const hasClaim = ({ namespace, name }: ClaimName) => claims.get(`${namespace}/${name}`) !== undefined;
  return {
    *values() {
      yield* pods.values();
      for (const owner of owners.values()) yield* runs.listPods(owner, hasClaim);
    },
  };
}
