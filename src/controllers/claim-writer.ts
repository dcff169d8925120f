/** Adopts and releases objects: writes the owner references that `planOwnerChanges` returns. */

import { ApiError } from "#api/api-error.ts";
import type { ApiObject } from "#api/meta/object-meta.ts";
import type { Resource } from "#api/resource.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { inParallel } from "#lib/in-parallel.ts";
import type { Claim } from "./claims.ts";

/** The maximum number of concurrent writes. */
const writesMax = 32;

/** Writes the owner references and waits for the cache. Throws a conflict if the workload or an object has changed. */
export async function writeOwnerChanges<W extends ApiObject, T extends ApiObject>(
  { client, informers }: ControllerContext,
  workload: { readonly resource: Resource<W>; readonly object: W },
  claimed: Resource<T>,
  claims: readonly Claim<T>[],
  signal: AbortSignal,
): Promise<void> {
  if (claims.length === 0) return;
  // Read the workload from the API, as the cache may lag: one that is being deleted must not adopt or release objects.
  const { metadata: wanted } = workload.object;
  const current = await client.find(workload.resource, wanted, signal);
  if (current?.metadata.uid !== wanted.uid || current?.metadata.deletionTimestamp !== undefined)
    throw ApiError.conflict(workload.resource, wanted.name, "it is being deleted");
  await inParallel(claims, writesMax, async ({ object: { metadata }, ownerReferences, finalizers }) => {
    const { uid, resourceVersion } = metadata;
    const changed = {
      ownerReferences: nullIfEmpty(ownerReferences),
      ...(finalizers !== undefined && { finalizers: nullIfEmpty(finalizers) }),
    };
    const patch = { metadata: { uid, resourceVersion, ...changed } };
    const written = await client.mergePatch(claimed, metadata, patch, signal);
    await informers.for(claimed).whenCaughtUp(written.metadata.resourceVersion, signal);
  });
}

/** Returns null for an empty list, so that the merge patch removes the field. */
function nullIfEmpty<T>(list: readonly T[]): readonly T[] | null {
  return list.length === 0 ? null : list;
}
