/** Finds the workloads that want updates. The code that looks for them is loaded when the first one appears. */

import { jobResource } from "#api/kinds/batch/job.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import { getTemplate, type Workload } from "#api/rules/workload-template.ts";
import { imagePinResource } from "#capabilities/images/contract/image-pin.ts";
import { loadedImageResource } from "#capabilities/images/contract/loaded-image.ts";
import { projectResource } from "#capabilities/rollouts/contract/projects/project.ts";
import { rolloutStateResource } from "#capabilities/rollouts/contract/rollout-state.ts";
import { volumeReportAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import type { ControllerExtension, LeaderContext } from "#controllers/controller-extension.ts";
import { sameJson } from "#lib/same-json.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { type ImageUpdate, imageUpdateKey, imageUpdateResource } from "../contract/image-update.ts";
import { isSwitchedOff } from "../contract/newer-image.ts";
import { readUpdateSettings } from "../contract/update-settings.ts";
import { findOrderingKey, writeKeepOrders } from "./keep-orders.ts";
import type { ImageUpdater } from "./reconcile.ts";
import { explainWait, findAwaitedOrder } from "./waiting-pods.ts";
import type { OpenRegistry } from "./workload-looks.ts";

export function updatesLeader(
  context: ControllerContext & Pick<LeaderContext, "timeMs">,
  openRegistry: OpenRegistry,
): ControllerExtension & SchedulerExtension {
  const { client, informers, clock } = context;
  // Informers must be requested before they start, also those that only the reconciler reads.
  for (const resource of [persistentVolumeClaimResource, jobResource, imagePinResource, loadedImageResource] as const)
    informers.for<ApiObject>(resource);
  const namespaces = informers.for(namespaceResource);
  const states = informers.for(imageUpdateResource);
  const kinds = workloadResources.map((resource) => ({ resource, informer: informers.for(resource) }));
  const electedMs = clock.monotonicMs();
  let updater: Promise<ImageUpdater> | undefined;

  const findSettings = (workload: Workload) => {
    const { metadata } = workload;
    // Its Project keeps a removed service only for the boards of earlier revisions.
    if (controllerOf(workload)?.kind === projectResource.kind) return undefined;
    const namespace = namespaces.cache.get(metadata.namespace ?? "");
    return readUpdateSettings([metadata, getTemplate(workload).metadata, namespace?.metadata]);
  };
  const listKeysToWake = (workload: Workload) =>
    findSettings(workload) !== undefined || (states.cache.size > 0 && states.cache.get(imageUpdateKey(workload)))
      ? [imageUpdateKey(workload)]
      : [];

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    let owner: Workload | undefined;
    for (const { resource, informer } of kinds) {
      const workload = informer.cache.list().find((each) => imageUpdateKey(each) === key);
      owner ??= workload;
      const settings = workload && workload.metadata.deletionTimestamp === undefined && findSettings(workload);
      if (!workload || !settings) continue;
      const wake = (woken: string) => controller.enqueueAfter(woken, 0);
      updater ??= import("./reconcile.ts").then(
        ({ ImageUpdater }) => new ImageUpdater({ ...context, openRegistry, wake, electedMs }),
      );
      return (await updater).reconcile(resource, workload, settings, signal);
    }
    (await updater)?.forget(key);
    await writeKeepOrders(context, key, new Map(), signal);
    const state = states.cache.get(key);
    if (state !== undefined) await switchOff(state, owner, signal);
    return done;
  }

  /** Keeps the list of tried builds while the workload exists, so that an undone build stays out if updates return. */
  async function switchOff(state: ImageUpdate, owner: Workload | undefined, signal: AbortSignal): Promise<void> {
    const containers = (state.status.containers ?? []).map(({ name, tried }) => ({ name, tried }));
    const isOwned = owner?.metadata.deletionTimestamp === undefined && owner?.metadata.uid === controllerOf(state)?.uid;
    const hasHistory = containers.some(({ tried = [] }) => tried.length > 1);
    const status = { mode: "off", lookRequest: state.status.lookRequest, containers };
    if (!isOwned || !hasHistory) await client.remove(imageUpdateResource, state, {}, signal);
    // A request must not be carried out when updates are switched on again, perhaps months later.
    else if (state.spec.request)
      await client.mergePatch(imageUpdateResource, state.metadata, { spec: { request: null } }, signal);
    else if (!isSwitchedOff(state)) await client.updateStatus(imageUpdateResource, { ...state, status }, signal);
  }

  const listAllKeys = () => Array.from(states.cache.values(), objectKey);
  const listKeysIn = (namespace: string | undefined) => listAllKeys().filter((key) => key.startsWith(`${namespace}/`));
  const listSettings = ({ metadata }: ApiObject) => [metadata.generation, metadata.annotations];
  const waiting = states.cache.indexBy(({ metadata, status }) =>
    status.data?.waits === undefined ? [] : [metadata.namespace ?? ""],
  );
  const controller = defineController(context, {
    name: "image-update",
    watches: [
      watch(states),
      ...kinds.map(({ informer }) => watch(informer, ({ object }) => listKeysToWake(object))),
      // An update may wait for another service of its application.
      ...kinds.map(({ informer }) =>
        watch(informer, ({ object }) => waiting.get(object.metadata.namespace ?? "").map(objectKey)),
      ),
      watch(informers.for(podResource), ({ object }) => {
        const order = findAwaitedOrder(informers, object);
        return order === undefined ? [] : [`${object.metadata.namespace}/${order.owner}`];
      }),
      watch(informers.for(rolloutStateResource), ({ key, object }) => {
        if (controllerOf(object)?.kind === projectResource.kind) return listKeysIn(object.metadata.namespace);
        return states.cache.get(key) === undefined ? [] : [key];
      }),
      watch(informers.for(projectResource), (change) =>
        change.type === "updated" && sameJson(listSettings(change.old), listSettings(change.object))
          ? []
          : listKeysIn(change.object.metadata.namespace),
      ),
      watch(informers.for(nodeResource), (change) =>
        change.type === "updated" && summarizeBoard(change.old) === summarizeBoard(change.object) ? [] : listAllKeys(),
      ),
      watch(informers.for(persistentVolumeResource), ({ object }) => [
        ...listKeysIn(object.spec.claimRef?.namespace),
        ...[findOrderingKey(object) ?? []].flat(),
      ]),
      watch(namespaces, ({ key }) =>
        kinds
          .flatMap(({ informer }) => informer.cache.list())
          .flatMap((workload) => (workload.metadata.namespace === key ? listKeysToWake(workload) : [])),
      ),
    ],
    reconcile,
  });
  return { controllers: [controller], scheduling: { whyWaits: (pod) => explainWait(informers, pod) } };
}

/** The facts of a Node for which the update of a workload with data may wait. */
function summarizeBoard(node: Node): string {
  const { metadata, status } = node;
  return `${isNodeReady(node)} ${status.declaredFeatures} ${metadata.annotations?.[volumeReportAnnotation]}`;
}
