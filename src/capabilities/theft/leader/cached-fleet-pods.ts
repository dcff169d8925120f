import { configMapResource } from "#api/kinds/config-map.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import type { FleetPods } from "../contract/stolen-values.ts";

/** Reads the pods and their values from the caches. Call it before the informers run. */
export function cachedFleetPods(informers: SharedInformers): () => FleetPods {
  const pods = informers.for(podResource).cache;
  const nodes = informers.for(nodeResource).cache;
  const caches = { ConfigMap: informers.for(configMapResource).cache, Secret: informers.for(secretResource).cache };
  return () => ({
    pods: pods.list(),
    findValues: (kind, namespace, name) => caches[kind].get(`${namespace}/${name}`),
    board: (name) => ({ name, labels: nodes.get(name)?.metadata.labels }),
  });
}
