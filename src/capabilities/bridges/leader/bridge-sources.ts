/** The cached objects that both the controller of bridges and their slices read. */

import { namespaceResource } from "#api/kinds/namespace.ts";
import { networkPolicyResource } from "#api/kinds/networking/network-policy.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { secretResource } from "#api/kinds/secret.ts";
import { serviceResource } from "#api/kinds/service.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { boardJobResource } from "#capabilities/board-jobs/contract/board-job.ts";
import { standbyResource } from "#capabilities/sites/contract/standby.ts";
import type { SharedInformers } from "#client/shared-informers.ts";
import { mqttBridgeResource } from "../contract/mqtt-bridge.ts";

export const byNamespace = ({ metadata }: ApiObject): readonly string[] => [metadata.namespace ?? ""];

/** Adds indexes to the caches, so it must be called before `informers` start. */
export function openBridgeSources(informers: SharedInformers) {
  const bridges = informers.for(mqttBridgeResource);
  const policies = informers.for(networkPolicyResource);
  return {
    bridges,
    policies,
    jobs: informers.for(boardJobResource),
    namespaces: informers.for(namespaceResource),
    nodes: informers.for(nodeResource),
    pods: informers.for(podResource),
    secrets: informers.for(secretResource),
    services: informers.for(serviceResource),
    standbys: informers.for(standbyResource),
    bridgesIn: bridges.cache.indexBy(byNamespace),
    policiesIn: policies.cache.indexBy(byNamespace),
  };
}
export type BridgeSources = ReturnType<typeof openBridgeSources>;
