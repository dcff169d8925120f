/** Writes changes of slices and waits until the cache shows them, so that the next reconcile does not repeat them. */
import { type EndpointSlice, endpointSliceResource } from "#api/kinds/discovery/endpoint-slice.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { objectKey } from "#client/object-cache.ts";
import { waitForDeletion } from "#client/wait-for-deletion.ts";
import type { SliceChanges } from "./slice-changes.ts";

export async function writeSlices(
  context: ControllerContext,
  changes: SliceChanges,
  signal: AbortSignal,
): Promise<void> {
  await createAndUpdateSlices(context, changes, signal);
  await deleteSlices(context, changes, signal);
}

async function createAndUpdateSlices(
  { client, informers }: ControllerContext,
  { create, update }: SliceChanges,
  signal: AbortSignal,
): Promise<void> {
  const written: EndpointSlice[] = [];
  try {
    for (const slice of update) written.push(await client.update(endpointSliceResource, slice, signal));
    for (const slice of create) written.push(await client.create(endpointSliceResource, slice, signal));
  } finally {
    await informers.for(endpointSliceResource).whenCaughtUp(written.at(-1)?.metadata.resourceVersion, signal);
  }
}

async function deleteSlices(
  { client, informers }: ControllerContext,
  { remove }: SliceChanges,
  signal: AbortSignal,
): Promise<void> {
  for (const slice of remove) {
    await client.remove(endpointSliceResource, slice, {}, signal);
    await waitForDeletion(informers.for(endpointSliceResource), objectKey(slice), slice.metadata.uid, signal);
  }
}
