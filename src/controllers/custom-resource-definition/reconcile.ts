/**
 * Accepts the names of custom kinds so that they are served, and deletes the objects of a kind before its definition.
 */
import { mainResource } from "#api/custom/custom-resources.ts";
import {
  type CustomResourceDefinition,
  customResourceDefinitionResource,
} from "#api/kinds/apiextensions/custom-resource-definition.ts";
import { formatTime } from "#api/meta/time.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { messageOf } from "#lib/errors.ts";
import { inParallel } from "#lib/in-parallel.ts";
import { sameJson } from "#lib/same-json.ts";
import { planDefinition, withTerminatingCondition } from "./plan.ts";

const writesMax = 16;

export function customResourceDefinitionController(context: ControllerContext): Controller {
  const { client, informers, clock } = context;
  const definitions = informers.for(customResourceDefinitionResource);

  async function reconcile(name: string, signal: AbortSignal): Promise<Outcome> {
    const definition = definitions.cache.get(name);
    if (definition === undefined) return done;
    const plan = planDefinition(definition, definitions.cache.values(), formatTime(clock.now()));
    switch (plan.step) {
      case "none":
        return done;
      case "guard":
        await setFinalizers(definition, plan.finalizers, signal);
        return done;
      case "report":
        await client.updateStatus(customResourceDefinitionResource, { ...definition, status: plan.status }, signal);
        return done;
      case "empty":
        if ((await deleteObjectsOrReportFailure(definition, signal)) > 0)
          return { kind: "retry", why: "its objects are being deleted" };
        await setFinalizers(definition, plan.finalizers, signal);
        return done;
    }
  }

  async function setFinalizers(
    { metadata }: CustomResourceDefinition,
    finalizers: readonly string[],
    signal: AbortSignal,
  ): Promise<void> {
    const patch = { metadata: { resourceVersion: metadata.resourceVersion, finalizers } };
    await client.mergePatch(customResourceDefinitionResource, metadata, patch, signal);
  }

  /** Deletes all objects of the kind, and records a failure in the definition's `Terminating` condition. */
  async function deleteObjectsOrReportFailure(
    definition: CustomResourceDefinition,
    signal: AbortSignal,
  ): Promise<number> {
    try {
      return await deleteAllObjects(definition, signal);
    } catch (thrown) {
      signal.throwIfAborted();
      const why = `could not delete all objects: ${messageOf(thrown)}`;
      const status = withTerminatingCondition(
        definition.status,
        formatTime(clock.now()),
        "InstanceDeletionFailed",
        why,
      );
      if (!sameJson(status, definition.status))
        await client.updateStatus(customResourceDefinitionResource, { ...definition, status }, signal);
      throw thrown;
    }
  }

  /** Deletes all objects of the kind. Returns how many there were, including those already being deleted. */
  async function deleteAllObjects(definition: CustomResourceDefinition, signal: AbortSignal): Promise<number> {
    // A kind that was never served has no objects. One version lists the objects of all versions.
    const resource = mainResource(definition);
    if (resource === undefined) return 0;
    const { items } = await client.list(resource, {}, signal);
    const remaining = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    await inParallel(remaining, writesMax, async (object) => {
      await client.remove(resource, object, {}, signal);
    });
    return items.length;
  }

  return defineController(context, {
    name: "custom-resource-definition",
    for: customResourceDefinitionResource,
    watches: [
      // After a deletion, reconcile all definitions: one may be waiting for the names that are now free.
      watch(definitions, ({ type }) =>
        type === "deleted" ? Array.from(definitions.cache.values(), ({ metadata }) => metadata.name) : [],
      ),
    ],
    reconcile,
  });
}
