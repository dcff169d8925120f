/** Deletes the objects of namespaces that are being deleted, and then the namespaces themselves. */
import { mainResource } from "#api/custom/custom-resources.ts";
import type { KindTable } from "#api/kind-table.ts";
import { customResourceDefinitionResource } from "#api/kinds/apiextensions/custom-resource-definition.ts";
import { apiServiceResource } from "#api/kinds/apiregistration/api-service.ts";
import { type Namespace, namespaceResource } from "#api/kinds/namespace.ts";
import { isNodeReady, nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { withCondition } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { type AnyResource, qualifiedPlural } from "#api/resource.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { sameJson } from "#lib/same-json.ts";
import { discoverAggregatedKinds } from "../aggregated-kinds.ts";
import { awaitsNamespaceCleanup, namespaceFinalizer, planNamespace, type WaitingCondition } from "./plan.ts";

const writesMax = 16;

export function namespaceController(context: ControllerContext, builtInKinds: KindTable): Controller {
  const { client, informers } = context;
  const namespaces = informers.for(namespaceResource);
  const nodes = informers.for(nodeResource);
  const definitions = informers.for(customResourceDefinitionResource);
  const apiServices = informers.for(apiServiceResource);
  /** Returns all namespaced kinds. One version of each is enough, because it lists the objects of all versions. */
  const namespacedKinds = (): AnyResource[] => {
    const custom = Array.from(definitions.cache.values()).flatMap((each) => mainResource(each) ?? []);
    return [...builtInKinds.stored, ...custom].filter((resource) => resource.namespaced);
  };

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const namespace = namespaces.cache.get(name);
    if (namespace === undefined || !awaitsNamespaceCleanup(namespace)) return done;
    const listObjectsOfKind = async (kind: AnyResource) => ({
      kind,
      plural: qualifiedPlural(kind),
      objects: (await client.list(kind, { namespace: name }, signal)).items,
    });
    const content = await Promise.all(namespacedKinds().map(listObjectsOfKind));
    // Delete the other objects even if an aggregated API does not answer.
    const extensions = await discoverAggregatedKinds(client, apiServices.cache.values(), signal);
    const namespaced = extensions.kinds.filter((kind) => kind.namespaced);
    const listed = await Promise.allSettled(namespaced.map(listObjectsOfKind));
    signal.throwIfAborted();
    const failures = listed.flatMap((list) => (list.status === "rejected" ? [messageOf(list.reason)] : []));
    const further = listed.flatMap((list) => (list.status === "fulfilled" ? [list.value] : []));
    const unknown = { discovery: extensions.failures, content: failures };
    const plan = planNamespace(namespace, [...content, ...further], unknown, (board) => nodes.cache.get(board));
    switch (plan.step) {
      case "none":
        return done;
      case "wait":
        return writeConditionsAndRetry(namespace, plan.conditions, signal);
      case "empty":
        await inParallel(plan.remove, writesMax, async ({ kind, object }) => {
          await client.remove(kind, object, { propagationPolicy: "Background" }, signal);
        });
        return { kind: "after", delayMs: 0 };
      case "finalize":
        return removeNamespaceFinalizer(namespace, signal);
    }
  }

  /** Updates the conditions if they have changed, and tries again after a while. */
  async function writeConditionsAndRetry(
    namespace: Namespace,
    news: readonly WaitingCondition[],
    signal: AbortSignal,
  ): Promise<Outcome> {
    const now = formatTime(context.clock.now());
    const before = namespace.status.conditions;
    const conditions = news.reduce((known, condition) => withCondition(known, condition, now), before ?? []);
    if (!sameJson(conditions, before)) {
      const { uid } = namespace.metadata;
      const patch = { metadata: { uid }, status: { conditions } };
      await client.mergePatchStatus(namespaceResource, namespace.metadata, patch, signal);
    }
    return { kind: "retry", why: "it still has objects, or may have some" };
  }

  async function removeNamespaceFinalizer(namespace: Namespace, signal: AbortSignal): Promise<Outcome> {
    const finalizers = namespace.spec.finalizers?.filter((name) => name !== namespaceFinalizer) ?? [];
    const next = { ...namespace, spec: { ...namespace.spec, finalizers } };
    await client.put(namespaceResource, next, "finalize", signal);
    return done;
  }

  return defineController(context, {
    name: "namespace",
    concurrency: 2,
    for: namespaceResource,
    watches: [
      // Wake on deleted pods. They take the longest, because their boards must stop them first.
      watch(informers.for(podResource), ({ type, object: { metadata } }) => {
        const { namespace = "" } = metadata;
        const isAwaited = namespaces.cache.get(namespace)?.metadata.deletionTimestamp !== undefined;
        return type === "deleted" && isAwaited ? [namespace] : [];
      }),
      watch(nodes, (change) =>
        change.type === "updated" && isNodeReady(change.old) !== isNodeReady(change.object)
          ? namespaces.cache
              .list()
              .filter(awaitsNamespaceCleanup)
              .map(({ metadata }) => metadata.name)
          : [],
      ),
    ],
    reconcile,
  });
}
