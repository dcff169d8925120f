/**
 * Takes the pod of a retired replicated service off a board once its global successor is due there, and needs its port, path
 * or device. The Deployment stays, so its pod returns if the board goes back.
 */

import { deploymentResource } from "#api/kinds/apps/deployment.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodActive } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import { isRetired } from "#api/rules/manifests/plan-prune.ts";
import { podOwner } from "#api/rules/pod-owner.ts";
import { findServiceToGiveWayTo } from "#capabilities/rollouts/contract/projects/gives-way.ts";
import { type Controller, done } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { SchedulerPlugin } from "#scheduler/scheduler-plugin.ts";
import { appNameLabel } from "../../contract/annotations.ts";

/** `filterFor` keeps the Deployment's next pod off those boards. */
export function giveWayToGlobalServices(
  context: ControllerContext,
): Required<Pick<SchedulerPlugin, "filterFor">> & { readonly controller: Controller } {
  const pods = context.informers.for(podResource);
  const deployments = context.informers.for(deploymentResource);
  const podsOfService = pods.cache.indexBy(listServiceKeys);
  const isOfRetired = (key: string) => isRetired(deployments.cache.get(key) ?? { metadata: {} });
  const listTakenBoards = (key: string) =>
    new Set(
      podsOfService
        .get(key)
        .filter(isGlobal)
        .flatMap((pod) => boardOfPod(pod) ?? []),
    );

  const controller = defineController(context, {
    name: "retired-replicas",
    watches: [
      watch(pods, ({ object }) => listServiceKeys(object).filter(isOfRetired)),
      watch(deployments, ({ object }) => (isRetired(object) ? [objectKey(object)] : [])),
    ],
    async reconcile(key, signal) {
      const taken = listTakenBoards(key);
      const isInTheWay = (pod: Pod) =>
        taken.has(pod.spec.nodeName ?? "") && findServiceToGiveWayTo(pod, deployments.cache) === key;
      for (const pod of podsOfService.get(key).filter((each) => isPodActive(each) && isInTheWay(each)))
        await context.client.remove(podResource, pod, {}, signal);
      return done;
    },
  });

  return {
    controller,
    filterFor(pod) {
      const key = findServiceToGiveWayTo(pod, deployments.cache);
      if (key === undefined) return undefined;
      const taken = listTakenBoards(key);
      return {
        name: "GlobalSuccessor",
        check: (_, { node }) => !taken.has(node.metadata.name),
        explain: (_, { node }) => (taken.has(node.metadata.name) ? ["node(s) had this service as a global one"] : []),
      };
    },
  };
}

function listServiceKeys({ metadata }: ApiObject): string[] {
  const service = metadata.labels?.[appNameLabel];
  return service === undefined ? [] : [`${metadata.namespace}/${service}`];
}

function isGlobal(pod: Pod): boolean {
  return podOwner(pod)?.resource === "daemonsets";
}
