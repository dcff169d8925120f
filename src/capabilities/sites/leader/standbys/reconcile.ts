/** Writes the Standby of each pod as planned, and binds a pod to the standby that has taken it over. */

import { mapBoardsToSites } from "#api/board-sites.ts";
import { type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, oldAndNewObjects, watch } from "#client/define-controller.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { versionNumber } from "#client/resource-version.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { epochMs } from "#lib/dates.ts";
import { memoize } from "#lib/memoize.ts";
import { sameJson } from "#lib/same-json.ts";
import { freesSpace } from "#scheduler/other-pods.ts";
import { type Standby, type StandbySpec, type StandbyStatus, standbyResource } from "../../contract/standby.ts";
import { wantsStandby } from "../../contract/standby-annotation.ts";
import type { CollectChoiceFacts } from "./choice-facts.ts";
import { chooseStandby } from "./choose-standby.ts";
import type { HeldPods } from "./held-pods.ts";
import { planStandby, type StandbyPlan } from "./plan.ts";
import { describeTakeover } from "./workload-conditions.ts";
import type { Workloads } from "./workloads.ts";

/** Delay after changes that may concern the choice of every standby. */
const gatherMs = 200;

const findSites = memoize((nodes: readonly Node[]) => mapBoardsToSites(nodes));

export function standbyController(
  context: ControllerContext,
  held: HeldPods,
  workloads: Workloads,
  collectFacts: CollectChoiceFacts,
): Controller {
  const { client, informers, clock } = context;
  const orders = informers.for(standbyResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const recorder = new EventRecorder(context, "standby-controller");
  /** The delayed step of each order, and since when it has been planned. A new leader waits the whole delay again. */
  const delayed = new Map<string, { readonly step: string; readonly sinceMs: number }>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pod = pods.cache.get(key);
    const stored = orders.cache.get(key);
    if (pod?.spec.nodeName === undefined || isPodFinished(pod) || (stored && held.findPod(stored) === undefined))
      return deleteOrder(stored, signal);
    const isWanted = workloads.findWanting(pod) !== undefined;
    if (stored === undefined && (!isWanted || isTerminating(pod))) return done;
    const order = stored ?? (await buildFirstOrder(pod, signal));
    const site = findSites(nodes.cache.list()).get(pod.spec.nodeName)?.boards ?? [];
    const plan = planStandby({
      pod,
      isWanted,
      order: { spec: order.spec, status: order.status },
      site,
      findNode: (name) => nodes.cache.get(name),
      choose: (current) => chooseStandby(collectFacts(pod, site), current),
      nowMs: epochMs(clock.now()),
    });
    const waitMs = remainingDelayMs(order, plan);
    const step = waitMs > 0 ? undefined : plan.step;
    if (step?.type === "delete") return deleteOrder(stored, signal);
    if (step?.type === "adopt") return adopt(pod, step.board, signal);
    await writeOrder(order, step?.spec ?? order.spec, step?.status ?? plan.status, signal);
    if (!sameJson(plan.status.lastTakeover, order.status.lastTakeover)) recordTakeover(pod, plan.status);
    return waitMs > 0 ? { kind: "after", delayMs: waitMs } : done;
  }

  function remainingDelayMs(order: Standby, { step, delayMs = 0 }: StandbyPlan): number {
    const key = objectKey(order);
    const earlier = delayed.get(key);
    delayed.delete(key);
    if (step === undefined || delayMs === 0) return 0;
    const name = `${step.type} ${order.spec.epoch} ${delayMs}`;
    const sinceMs = earlier?.step === name ? earlier.sinceMs : clock.monotonicMs();
    delayed.set(key, { step: name, sinceMs });
    return sinceMs + delayMs - clock.monotonicMs();
  }

  /** The first epoch is the store's revision, which is above every epoch that an earlier order of the pod had. */
  async function buildFirstOrder({ metadata, spec }: Pod, signal: AbortSignal): Promise<Standby> {
    const { name, namespace = "", uid: podUid = "" } = metadata;
    const { resourceVersion } = await client.list(standbyResource, { namespace, limit: 1 }, signal);
    const epoch = versionNumber(resourceVersion);
    return {
      apiVersion: "bramble.io/v1",
      kind: "Standby",
      metadata: { name, namespace },
      spec: { podUid, epoch, holder: spec.nodeName ?? "", deciders: [], followers: [] },
      status: {},
    };
  }

  async function writeOrder(order: Standby, spec: StandbySpec, status: StandbyStatus, signal: AbortSignal) {
    const next = { ...order, spec, status };
    if (sameJson(next, order)) return;
    const written = await (order.metadata.uid === undefined
      ? client.create(standbyResource, next, signal)
      : client.update(standbyResource, next, signal));
    await orders.whenCaughtUp(written.metadata.resourceVersion, signal);
  }

  async function deleteOrder(order: Standby | undefined, signal: AbortSignal): Promise<Outcome> {
    if (order === undefined) return done;
    delayed.delete(objectKey(order));
    await client.remove(standbyResource, order, {}, signal);
    await waitForDeletion(orders, objectKey(order), order.metadata.uid, signal);
    return done;
  }

  async function adopt(pod: Pod, board: string, signal: AbortSignal): Promise<Outcome> {
    await client.rebind(podResource, pod, board, signal);
    return done;
  }

  function recordTakeover(pod: Pod, { lastTakeover }: StandbyStatus): void {
    if (lastTakeover === undefined) return;
    const message = describeTakeover(pod.metadata.name, lastTakeover);
    for (const subject of [pod, workloads.findWanting(pod)])
      if (subject !== undefined) recorder.record(subject, { type: "Warning", reason: "StandbyTookOver", message });
  }

  const allKeys = () => orders.cache.list().map(objectKey);
  const ownKey = ({ key, object }: Change<Pod>) =>
    orders.cache.get(key) !== undefined || workloads.findWanting(object) !== undefined ? [key] : [];
  const changesCapacity = (change: Change<Pod>) =>
    change.type !== "updated" || freesSpace(change) || change.old.spec.nodeName !== change.object.spec.nodeName;
  const podsOfOwner = (change: Change<ApiObject>) => {
    const states = oldAndNewObjects(change);
    const wishes = new Set(states.map((owner) => `${wantsStandby(owner)} ${controllerOf(owner)?.uid}`));
    const isChanged = change.type !== "updated" || wishes.size > 1;
    return isChanged && states.some(wantsStandby) ? workloads.listPods(change.object).map(objectKey) : [];
  };
  return defineController(context, {
    name: "standby",
    // One at a time, so that two standbys never reserve the same capacity.
    concurrency: 1,
    for: standbyResource,
    watches: [
      watch(pods, ownKey),
      watch(nodes, allKeys),
      watch(workloads.deployments, podsOfOwner),
      watch(workloads.statefulSets, podsOfOwner),
      // A ReplicaSet inherits the annotation, and may reach the cache after its pods.
      watch(workloads.replicaSets, podsOfOwner),
      watch(pods, (change) => (orders.cache.size > 0 && changesCapacity(change) ? allKeys() : []), gatherMs),
      watch(orders, allKeys, gatherMs),
      watch(informers.for(persistentVolumeClaimResource), allKeys, gatherMs),
      watch(informers.for(persistentVolumeResource), allKeys, gatherMs),
      watch(informers.for(storageClassResource), allKeys, gatherMs),
    ],
    reconcile,
  });
}
