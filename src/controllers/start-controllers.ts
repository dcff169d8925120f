/** Creates the leader's controllers and runs them on shared informers. */

import type { Controller } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { assert } from "#lib/assert.ts";
import { apiServiceController } from "./api-service/reconcile.ts";
import { clusterRoleAggregationController } from "./cluster-role-aggregation/reconcile.ts";
import type { ControllerExtension, LeaderContext } from "./controller-extension.ts";
import type { ControllerHooks } from "./controller-hooks.ts";
import { cronJobController } from "./cron-job/reconcile.ts";
import { customResourceDefinitionController } from "./custom-resource-definition/reconcile.ts";
import { BoardTurns } from "./daemon-set/board-turns.ts";
import { daemonSetController } from "./daemon-set/reconcile.ts";
import { deploymentController } from "./deployment/reconcile.ts";
import { disruptionController } from "./disruption/reconcile.ts";
import { endpointSliceController } from "./endpoint-slice/reconcile.ts";
import { endpointSliceMirroringController } from "./endpoint-slice-mirroring/reconcile.ts";
import { endpointsController } from "./endpoints/reconcile.ts";
import { garbageCollectorController } from "./garbage-collector/reconcile.ts";
import { horizontalPodAutoscalerController } from "./horizontal-pod-autoscaler/reconcile.ts";
import { jobController } from "./job/reconcile.ts";
import { jobOrphansController } from "./job/release-pods.ts";
import { kubernetesServiceController } from "./kubernetes-service/reconcile.ts";
import { namespaceController } from "./namespace/reconcile.ts";
import { nodeIpamController } from "./node-ipam/reconcile.ts";
import { nodeLifecycleController } from "./node-lifecycle/reconcile.ts";
import { podGcController } from "./pod-gc/reconcile.ts";
import type { StorePod } from "./pod-writer.ts";
import { replicaSetController, replicationControllerController } from "./replica-set/reconcile.ts";
import { resourceQuotaController } from "./resource-quota/reconcile.ts";
import { serviceAccountController } from "./service-account/reconcile.ts";
import { serviceLoadBalancerController } from "./service-load-balancer/reconcile.ts";
import { statefulSetController } from "./stateful-set/reconcile.ts";
import { taintEvictionController } from "./taint-eviction/reconcile.ts";
import { tokenSecretController } from "./token-secret/reconcile.ts";
import { ttlAfterFinishedController } from "./ttl-after-finished/reconcile.ts";

/**
 * Creates Kubernetes' own controllers one at a time, and adds those of `extensions`. Each requests its informers from the
 * context, so this must happen before the informers run.
 */
export function* makeControllers(
  context: LeaderContext,
  extensions: readonly ControllerExtension[],
  createBound?: StorePod,
): Generator<Controller> {
  const { kinds, presence, podCidr, serviceRange, keptPorts, caPem, apiServers, timeMs } = context;
  const { foundingCaPem } = context;
  const podsCaPem = foundingCaPem === undefined ? caPem : `${caPem.trim()}\n${foundingCaPem.trim()}\n`;
  const hooks = mergeHooks(extensions);
  yield daemonSetController(context, hooks, createBound);
  if (hooks.groupController) yield hooks.groupController(new BoardTurns(context, hooks.podCreator, createBound));
  yield deploymentController(context, hooks);
  yield statefulSetController(context, hooks);
  yield replicaSetController(context, hooks);
  yield replicationControllerController(context, hooks);
  yield cronJobController(context, timeMs);
  yield jobController(context, hooks);
  yield jobOrphansController(context);
  yield ttlAfterFinishedController(context);
  yield horizontalPodAutoscalerController(context);
  yield nodeIpamController(context, podCidr);
  yield nodeLifecycleController(context, presence, hooks);
  yield taintEvictionController(context, hooks);
  yield podGcController(context);
  yield disruptionController(context);
  yield garbageCollectorController(context, kinds);
  yield namespaceController(context, kinds);
  yield customResourceDefinitionController(context);
  yield apiServiceController(context, caPem, kinds);
  yield clusterRoleAggregationController(context);
  yield serviceAccountController(context, podsCaPem);
  yield tokenSecretController(context, podsCaPem);
  yield resourceQuotaController(context, kinds);
  yield kubernetesServiceController(context, apiServers, serviceRange.apiAddress);
  yield endpointSliceController(context);
  yield endpointsController(context);
  yield endpointSliceMirroringController(context);
  yield serviceLoadBalancerController(context, keptPorts, hooks);
  for (const { controllers } of extensions) yield* controllers;
}

export function mergeHooks(extensions: readonly ControllerExtension[]): ControllerHooks {
  const all = extensions.map(({ hooks = {} }) => hooks);
  const names = all.flatMap(Object.keys).filter((name) => name !== "holdsEviction");
  assert(new Set(names).size === names.length, "only one extension gives each hook");
  const merged: ControllerHooks = Object.assign({}, ...all);
  return { ...merged, holdsEviction: (pod) => all.some(({ holdsEviction }) => holdsEviction?.(pod)) };
}

/**
 * Runs `controllers` until the signal aborts and all have stopped. They start once every informer has a complete list.
 * Rejects only on a bug: then the process must end.
 */
export async function runControllers(
  context: ControllerContext,
  controllers: readonly Controller[],
  signal: AbortSignal,
): Promise<void> {
  const following = context.informers.run(signal);
  try {
    await context.informers.whenSynced(signal);
  } catch (error) {
    if (!signal.aborted) throw error;
  }
  await Promise.all([following, ...controllers.map((controller) => controller.run(signal))]);
}
