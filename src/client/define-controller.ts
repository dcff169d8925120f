/** Defines a controller: the kind that it reconciles, the kinds that it owns, and other triggers of a reconcile. */
import type { ApiObject } from "#api/meta/object-meta.ts";
import { controllerOf } from "#api/meta/owner.ts";
import type { AnyResource, Resource } from "#api/resource.ts";
import { Controller, type ControllerOptions } from "./controller.ts";
import type { ControllerContext } from "./controller-context.ts";
import type { Change, Informer } from "./informer.ts";
import { objectKey } from "./object-cache.ts";

/** Asks for a reconcile of `key`, after `delayMs` if given. */
export type Wake = (key: string, delayMs?: number) => void;

/** Subscribes to a source of changes, and calls `wake` with the affected keys. */
export type Watch = (wake: Wake) => void;

/** A number of milliseconds, or a function that computes it at each change. */
type Delay = number | (() => number);

export interface ControllerDeclaration<T extends ApiObject>
  extends Pick<ControllerOptions, "name" | "reconcile" | "concurrency"> {
  /** The kind that the controller reconciles. A change of an object queues that object's key. */
  readonly for?: Resource<T>;
  /** The kinds that objects of the kind `for` own. A change of an owned object queues its owner's key. */
  readonly owns?: readonly AnyResource[];
  /** Whether `owner` would adopt `orphan`, which has no controller. If so, a change of `orphan` queues the owner's key. */
  readonly adopts?: (owner: T, orphan: ApiObject) => boolean;
  /** Waits this long after a change of an owned object, so that one reconcile covers many changes. */
  readonly gatherMs?: Delay;
  /** Further triggers of a reconcile, usually built with `watch`. */
  readonly watches?: readonly Watch[];
}

export function defineController<T extends ApiObject>(
  context: ControllerContext,
  declaration: ControllerDeclaration<T>,
): Controller {
  const { for: resource, owns = [], watches = [], gatherMs } = declaration;
  const { informers } = context;
  const controller = new Controller({ ...context, ...declaration });
  const all = [...watches];
  if (resource !== undefined) {
    const ownersOf = ownerKeyFinder(resource, informers.for(resource), declaration.adopts);
    all.push(watch(informers.for(resource)));
    for (const owned of owns)
      all.push(watch(informers.for(owned), (change) => oldAndNewObjects(change).flatMap(ownersOf), gatherMs));
  }
  for (const start of all) start((key, delayMs = 0) => controller.enqueueAfter(key, delayMs));
  return controller;
}

/** Builds a trigger that queues the keys from `keysOf` at each change; by default the changed object's key. */
export function watch<T extends ApiObject>(
  informer: Informer<T>,
  keysOf: (change: Change<T>) => Iterable<string> = ({ key }) => [key],
  delayMs: Delay = 0,
): Watch {
  return (wake) => {
    informer.onChange((change) => {
      for (const key of keysOf(change)) wake(key, typeof delayMs === "number" ? delayMs : delayMs());
    });
  };
}

/** Returns the object before and after a change, because an update also affects the previous labels and owner. */
export function oldAndNewObjects<T>(change: Change<T>): readonly T[] {
  return change.type === "updated" ? [change.old, change.object] : [change.object];
}

/** The key of the object that controls this one, if it is of the kind `kind`. */
export function controllerKey(object: ApiObject, kind: string): string | undefined {
  const { namespace } = object.metadata;
  const controller = controllerOf(object);
  return controller?.kind === kind ? objectKey({ metadata: { name: controller.name, namespace } }) : undefined;
}

/** Returns a function that maps an owned object to the key of its controller, or of the owners that would adopt it. */
function ownerKeyFinder<T extends ApiObject>(
  { kind }: Resource<T>,
  owners: Informer<T>,
  adopts: ((owner: T, orphan: ApiObject) => boolean) | undefined,
): (object: ApiObject) => readonly string[] {
  return (object) => {
    const key = controllerKey(object, kind);
    if (key !== undefined) return [key];
    if (adopts === undefined || controllerOf(object) !== undefined) return [];
    return Array.from(owners.cache.values())
      .filter((owner) => owner.metadata.namespace === object.metadata.namespace && adopts(owner, object))
      .map(objectKey);
  };
}
