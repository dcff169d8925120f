/** Writes that return once the cache shows them, so that the next reconcile does not repeat them. */

import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ControllerContext } from "#client/controller-context.ts";

export async function patchMetadata<T extends ApiObject>(
  { client, informers }: ControllerContext,
  resource: Resource<T>,
  object: ApiObject,
  metadata: object,
  signal: AbortSignal,
): Promise<void> {
  const written = await client.mergePatch(resource, object.metadata, { metadata }, signal);
  await informers.for(resource).whenCaughtUp(written.metadata.resourceVersion, signal);
}

/** `null` removes an annotation. */
export function annotateObject<T extends ApiObject>(
  context: ControllerContext,
  resource: Resource<T>,
  object: ApiObject,
  annotations: Readonly<Record<string, string | null>>,
  signal: AbortSignal,
): Promise<void> {
  return patchMetadata(context, resource, object, { annotations }, signal);
}

/** Fails if the object has changed meanwhile. A new template's author is `changedBy`, or else the fleet. */
export async function updateObject<T extends ApiObject>(
  { client, informers }: ControllerContext,
  resource: Resource<T>,
  object: T,
  signal: AbortSignal,
  changedBy?: string,
): Promise<T> {
  const written = await client.withQuery(changedBy === undefined ? {} : { changedBy }).update(resource, object, signal);
  await informers.for(resource).whenCaughtUp(written.metadata.resourceVersion, signal);
  return written;
}
