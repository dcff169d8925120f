/**
 * Changes of pods and nodes that wake a Deployment with the strategy `Recreate`: it waits until its old pods have ended,
 * but not for pods of nodes that are away. A Deployment that writes lasting data may do so under any strategy.
 */
import type { Deployment } from "#api/kinds/apps/deployment.ts";
import type { ReplicaSet } from "#api/kinds/apps/replica-set.ts";
import { isNodeReady, type Node } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { isPodFinished } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { listWrittenData } from "#api/rules/one-writer.ts";
import { matchesLabelSelector } from "#api/selectors/label-selector.ts";
import { controllerKey, type Watch, watch } from "#client/define-controller.ts";
import type { Informer } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";

export interface Followed {
  readonly deployments: Informer<Deployment>;
  readonly sets: Informer<ReplicaSet>;
  readonly pods: Informer<Pod>;
  readonly nodes: Informer<Node>;
}

export function watchForRecreate({ deployments, sets, pods, nodes }: Followed): readonly Watch[] {
  const keyIfRecreated = (deployment: Deployment) =>
    deployment.spec.strategy.type === "Recreate" || listWrittenData(deployment.spec.template).length > 0
      ? [objectKey(deployment)]
      : [];
  return [
    watch(pods, ({ type, object }) => {
      if (type !== "deleted" && !isPodFinished(object)) return [];
      const set = sets.cache.get(controllerKey(object, "ReplicaSet") ?? "");
      const deployment = set && deployments.cache.get(controllerKey(set, "Deployment") ?? "");
      return deployment === undefined ? [] : keyIfRecreated(deployment);
    }),
    watch(nodes, (change) => {
      if (change.type === "updated" && isNodeReady(change.old) === isNodeReady(change.object)) return [];
      return Array.from(deployments.cache.values()).flatMap(keyIfRecreated);
    }),
  ];
}

export function selectsReplicaSet({ spec }: Deployment, set: ApiObject): boolean {
  return matchesLabelSelector(spec.selector, set.metadata.labels);
}
