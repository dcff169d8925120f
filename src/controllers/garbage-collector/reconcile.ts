/**
 * Deletes objects of any kind whose owners are gone, and removes the finalizers of owners once their dependents are
 * handled.
 */

import type { KindTable } from "#api/kind-table.ts";
import { apiServiceResource } from "#api/kinds/apiregistration/api-service.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import type { ApiObject, OwnerReference } from "#api/meta/object-meta.ts";
import type { AnyResource } from "#api/resource.ts";
import type { ApiClient } from "#client/api-client.ts";
import { Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { Change } from "#client/informer.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import { discoverAggregatedKinds, isAggregated } from "../aggregated-kinds.ts";
import { indexByNodeName } from "../indexes.ts";
import { endsOnAwayBoard } from "../pod-gc/plan.ts";
import { type GraphObject, graphKey, ObjectGraph } from "./object-graph.ts";
import {
  awaitsDependents,
  type Collectable,
  type DependentPlan,
  findFinalizerToRemove,
  type OwnerState,
  ownerState,
  planDependent,
} from "./plan.ts";

/** The queue key for discovering the kinds of aggregated APIs. No object can have this key. */
const extensions = "kinds of extensions";
/** How often to repeat the discovery, because an aggregated API may serve other kinds after an upgrade. */
const extensionsRenewMs = 5 * 60_000;
/** The timeout for a kind's first list, because an aggregated API may announce a kind but fail to list it. */
const extensionsWaitMs = 30_000;

export function garbageCollectorController(context: ControllerContext, builtInKinds: KindTable): Controller {
  const { client, informers, clock } = context;
  const graph = new ObjectGraph(informers, builtInKinds, (resource, change) => {
    for (const key of affectedObjectKeys(graph, resource, change)) controller.enqueue(key);
  });

  const apiServices = informers.for(apiServiceResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const podsByNode = pods.cache.indexBy(indexByNodeName);

  /** Such a pod blocks no owner. It stays, so that its successors know that it may still run. */
  function isBeyondReach(dependent: Collectable): boolean {
    const pod = pods.cache.get(objectKey(dependent));
    if (pod === undefined || pod.metadata.uid !== dependent.metadata.uid) return false;
    return endsOnAwayBoard(pod, nodes.cache.get(pod.spec.nodeName ?? ""));
  }

  /** Watches the kinds of aggregated APIs. Skips an API that does not answer, so that it blocks no deletion. */
  async function watchAggregatedKinds(signal: AbortSignal): Promise<Outcome> {
    const { kinds, failures } = await discoverAggregatedKinds(client, apiServices.cache.values(), signal);
    const watched = kinds.filter(({ verbs }) => verbs.includes("watch"));
    graph.followAggregated(watched, clock.monotonicMs() + extensionsWaitMs);
    const hasAny = kinds.length + failures.length > 0;
    return hasAny ? { kind: "after", delayMs: extensionsRenewMs } : done;
  }

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    if (key === extensions) return watchAggregatedKinds(signal);
    const found = graph.get(key);
    if (found === undefined) return done;
    const dependents = graph.dependentsOf(found.object.metadata.uid).map(({ object }) => object);
    const finalizer = findFinalizerToRemove(found.object, dependents, isBeyondReach);
    // The owner may have dependents that are not listed yet.
    if (finalizer !== undefined && !graph.isComplete(clock.monotonicMs()))
      return { kind: "retry", why: "a kind is being listed" };
    const states = await readOwnerStates(client, graph, found, signal);
    const plan = planDependent(found.object, ({ uid }) => states.get(uid) ?? "present", dependents);
    if (finalizer !== undefined) await removeFinalizer(client, found, finalizer, signal);
    else await applyDependentPlan(client, graph, found, plan, signal);
    return done;
  }

  const controller: Controller = new Controller({ ...context, name: "garbage-collector", reconcile, concurrency: 16 });
  apiServices.onChange(({ object }) => {
    if (isAggregated(object)) controller.enqueue(extensions);
  });
  nodes.onChange(({ key: board, object: node }) => {
    for (const object of podsByNode.get(board).filter((pod) => endsOnAwayBoard(pod, node)))
      for (const key of awaitingOwnerKeys(graph, object)) controller.enqueue(key);
  });
  return controller;
}

/** The keys of all objects that a change may affect. */
function affectedObjectKeys(graph: ObjectGraph, resource: AnyResource, change: Change<ApiObject>): string[] {
  const { object } = change;
  const { uid, deletionTimestamp, ownerReferences = [] } = object.metadata;
  const keys: string[] = [];
  const isGone = change.type === "deleted";
  const isOrphan = ownerReferences.some((owner) => ownerState(graph.knownOwner(owner, object)?.object) !== "present");
  if (!isGone && (isOrphan || awaitsDependents(object))) keys.push(graphKey(resource, object));
  // Wake the dependents of an object that is gone or being deleted.
  if (isGone || deletionTimestamp !== undefined)
    for (const dependent of graph.dependentsOf(uid)) keys.push(graphKey(dependent.resource, dependent.object));
  return [...keys, ...awaitingOwnerKeys(graph, change.type === "updated" ? change.old : object)];
}

/** The keys of the object's owners whose deletion waits for their dependents. */
function awaitingOwnerKeys(graph: ObjectGraph, object: ApiObject): string[] {
  return (object.metadata.ownerReferences ?? []).flatMap((reference) => {
    const owner = graph.knownOwner(reference, object);
    return owner !== undefined && awaitsDependents(owner.object) ? graphKey(owner.resource, owner.object) : [];
  });
}

async function readOwnerStates(
  client: ApiClient,
  graph: ObjectGraph,
  { object }: GraphObject,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, OwnerState>> {
  const states = new Map<string, OwnerState>();
  for (const owner of object.metadata.ownerReferences ?? []) {
    states.set(owner.uid, await readOwnerState(client, graph, owner, object, signal));
  }
  return states;
}

async function readOwnerState(
  client: ApiClient,
  graph: ObjectGraph,
  reference: OwnerReference,
  dependent: ApiObject,
  signal: AbortSignal,
): Promise<OwnerState> {
  const known = graph.knownOwner(reference, dependent);
  if (known !== undefined) return ownerState(known.object);
  const place = graph.placeOf(reference, dependent);
  if (place.type === "nowhere") return "present";
  // The cached owner may be older than the dependent, so the API is asked whether it still exists.
  const current = await client.find(place.resource, place, signal);
  return ownerState(current?.metadata.uid === reference.uid ? current : undefined);
}

async function applyDependentPlan(
  client: ApiClient,
  graph: ObjectGraph,
  { resource, object }: GraphObject,
  plan: DependentPlan,
  signal: AbortSignal,
): Promise<void> {
  const { uid, resourceVersion, ownerReferences = [] } = object.metadata;
  const informer = graph.lastingInformerOf(resource);
  switch (plan.action) {
    case "keep":
      return;
    case "delete": {
      // The resourceVersion precondition protects an object that has got a new owner meanwhile.
      const preconditions = { uid, resourceVersion };
      await client.delete(resource, object.metadata, { preconditions, propagationPolicy: plan.policy }, signal);
      if (informer !== undefined) await waitForDeletion(informer, objectKey(object), uid, signal);
      return;
    }
    case "release":
    case "unblock": {
      const references =
        plan.action === "release"
          ? ownerReferences.filter((owner) => !plan.uids.includes(owner.uid))
          : ownerReferences.map(({ blockOwnerDeletion: _, ...owner }) => owner);
      const patch = { metadata: { uid, resourceVersion, ownerReferences: nullIfEmpty(references) } };
      const written = await client.mergePatch(resource, object.metadata, patch, signal);
      await informer?.whenCaughtUp(written.metadata.resourceVersion, signal);
    }
  }
}

async function removeFinalizer(
  client: ApiClient,
  { resource, object }: GraphObject,
  finalizer: string,
  signal: AbortSignal,
): Promise<void> {
  const { uid, resourceVersion } = object.metadata;
  const finalizers = nullIfEmpty(object.metadata.finalizers?.filter((name) => name !== finalizer));
  await client.mergePatch(resource, object.metadata, { metadata: { uid, resourceVersion, finalizers } }, signal);
}

/** Null removes a field in a merge patch. Kubernetes omits empty lists in metadata. */
function nullIfEmpty<T>(items: readonly T[] = []): readonly T[] | null {
  return items.length > 0 ? items : null;
}
