/**
 * Removes the pods of deleted or out-of-service nodes, those of offline boards for which a removal waits, and the oldest
 * finished pods if there are too many.
 */
import { statefulSetResource } from "#api/kinds/apps/stateful-set.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, type Node, nodeResource } from "#api/kinds/node.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { disruptionCondition } from "#api/kinds/pod-disruption.ts";
import { isPodFinished, isTerminating } from "#api/kinds/pod-state.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { endPod } from "#client/end-pod.ts";
import { EventRecorder } from "#client/event-recorder.ts";
import { objectKey } from "#client/object-cache.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { lifetimes } from "#lib/lifetimes.ts";
import { indexByNodeName } from "../indexes.ts";
import { endsOnAwayBoard, finishedPodsBeyondLimit, isOnDeadBoard, mayGoUnconfirmed } from "./plan.ts";

/** The finished pods kept in the whole fleet. Kubernetes keeps 12,500, too many for a small board's memory. */
const finishedPodsMax = lifetimes.finishedPods.countMax;
const deletionsMax = 8;
const gatherMs = 1000;
/** The key for all finished pods. Keys of single pods contain a slash. */
const allFinished = "finished";

const nodeIsGone = disruptionCondition("DeletionByPodGC", "PodGC: node no longer exists");

function finishedPodIndexKeys(pod: Pod): readonly string[] {
  return isPodFinished(pod) ? [allFinished] : [];
}

function terminatingIndexKeys(pod: Pod): readonly string[] {
  return isTerminating(pod) ? [pod.metadata.namespace ?? ""] : [];
}

export function podGcController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const finishedPods = pods.cache.indexBy(finishedPodIndexKeys);
  const podsByNode = pods.cache.indexBy(indexByNodeName);
  const terminatingPods = pods.cache.indexBy(terminatingIndexKeys);
  const namespaces = informers.for(namespaceResource);
  const claims = informers.for(persistentVolumeClaimResource);
  const volumes = informers.for(persistentVolumeResource);
  const statefulSets = informers.for(statefulSetResource);
  const recorder = new EventRecorder(context, "pod-gc");

  function holdsUpRemoval(pod: Pod, node: Node | undefined): boolean {
    if (!endsOnAwayBoard(pod, node)) return false;
    const { namespace = "" } = pod.metadata;
    const owner = controllerOf(pod);
    const set = owner?.kind === "StatefulSet" ? statefulSets.cache.get(`${namespace}/${owner.name}`) : undefined;
    return mayGoUnconfirmed(pod, {
      isNamespaceEnding: namespaces.cache.get(namespace)?.metadata.deletionTimestamp !== undefined,
      hasStatefulSet: set !== undefined && set.metadata.uid === owner?.uid && !isTerminating(set),
      claim: (name) => claims.cache.get(`${namespace}/${name}`),
      volume: (name) => volumes.cache.get(name),
    });
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    if (key === allFinished) {
      const surplus = finishedPodsBeyondLimit(finishedPods.get(allFinished), finishedPodsMax);
      await inParallel(surplus, deletionsMax, (pod) => forceDeletePod(pod, signal));
      return done;
    }
    const pod = pods.cache.get(key);
    const nodeName = pod?.spec.nodeName;
    if (pod === undefined || nodeName === undefined) return done;
    const mayGo = (node: Node | undefined) => isOnDeadBoard(pod, node) || holdsUpRemoval(pod, node);
    if (!mayGo(nodes.cache.get(nodeName))) return done;
    // The cache of nodes may be behind that of pods, so the API is asked for the node's state.
    const node = await client.find(nodeResource, { name: nodeName }, signal);
    if (!mayGo(node)) return done;
    if (node !== undefined && !isOnDeadBoard(pod, node)) {
      await removeUnconfirmed(pod, node, signal);
      return done;
    }
    // Record the reason only on a pod with finalizers: any other pod disappears at once.
    if (isPodFinished(pod) || pod.metadata.finalizers === undefined) await forceDeletePod(pod, signal);
    else await endPod(context, pod, nodeIsGone, { gracePeriodSeconds: 0 }, signal);
    return done;
  }

  async function removeUnconfirmed(pod: Pod, node: Node, signal: AbortSignal): Promise<void> {
    // Only its finalizers are left.
    if (pod.metadata.deletionGracePeriodSeconds === 0) return;
    await forceDeletePod(pod, signal);
    const message = `The pod ${objectKey(pod)} was removed while the board was away. The board ends it when it returns`;
    recorder.record(node, { type: "Normal", reason: "PodRemovedWhileAway", message });
  }

  async function forceDeletePod(pod: Pod, signal: AbortSignal): Promise<void> {
    await client.remove(podResource, pod, { gracePeriodSeconds: 0 }, signal);
  }

  const endingPodsIn = (namespace = "") => terminatingPods.get(namespace).map(objectKey);
  const endingPodsBeside = (object: ApiObject) =>
    isTerminating(object) ? endingPodsIn(object.metadata.namespace) : [];
  return defineController(context, {
    name: "pod-gc",
    concurrency: 8,
    watches: [
      watch(pods, ({ type, key, object }) => {
        const { nodeName } = object.spec;
        const node = nodes.cache.get(nodeName ?? "");
        const isLeftOver = isOnDeadBoard(object, node) || endsOnAwayBoard(object, node);
        return type !== "deleted" && isLeftOver ? [key] : [];
      }),
      watch(pods, ({ type, object }) => (type !== "deleted" && isPodFinished(object) ? [allFinished] : []), gatherMs),
      watch(nodes, ({ type, object }) =>
        type === "deleted" || !isNodeReady(object) ? podsByNode.get(object.metadata.name).map(objectKey) : [],
      ),
      watch(namespaces, ({ object }) => (isTerminating(object) ? endingPodsIn(object.metadata.name) : [])),
      watch(claims, ({ object }) => endingPodsBeside(object)),
      watch(statefulSets, ({ type, object }) =>
        type === "deleted" ? endingPodsIn(object.metadata.namespace) : endingPodsBeside(object),
      ),
    ],
    reconcile,
  });
}
