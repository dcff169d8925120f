/** Creates and deletes stamped copies. */
import { configMapResource } from "#api/kinds/config-map.ts";
import { secretResource } from "#api/kinds/secret.ts";
import type { AnyResource } from "#api/resource.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { objectKey } from "#client/object-cache.ts";
import type { Copy } from "./build-copies.ts";

/** Creates the copy unless it exists, and waits for the cache. */
export async function createCopy(
  { client, informers }: ControllerContext,
  copy: Copy,
  signal: AbortSignal,
): Promise<void> {
  const informer = informers.for(findResource(copy));
  if (informer.cache.get(objectKey(copy)) !== undefined) return;
  const written = await client.create(findResource(copy), copy, signal);
  await informer.whenCaughtUp(written.metadata.resourceVersion, signal);
}

export async function deleteCopies(
  { client }: ControllerContext,
  copies: readonly Copy[],
  signal: AbortSignal,
): Promise<void> {
  for (const copy of copies) await client.remove(findResource(copy), copy, {}, signal);
}

function findResource({ kind }: Copy): AnyResource {
  return kind === "Secret" ? secretResource : configMapResource;
}
