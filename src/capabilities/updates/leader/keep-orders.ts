/** Writes the orders with which an ImageUpdate has boards keep the data of its volumes. */
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import {
  formatKeepOrder,
  type KeepOrder,
  keepOrderAnnotation,
  readKeepOrder,
} from "#capabilities/volumes/contract/keep-order.ts";
import type { ControllerContext } from "#client/controller-context.ts";

/** Returns the key of the ImageUpdate whose order the volume has. */
export function findOrderingKey(volume: PersistentVolume): string | undefined {
  const order = readKeepOrder(volume);
  return order && `${volume.spec.claimRef?.namespace}/${order.owner}`;
}

/** Makes `orders`, by volume, the only ones of the ImageUpdate `key`. */
export async function writeKeepOrders(
  { client, informers }: ControllerContext,
  key: string,
  orders: ReadonlyMap<string, KeepOrder>,
  signal: AbortSignal,
): Promise<void> {
  const volumes = informers.for(persistentVolumeResource);
  for (const volume of volumes.cache.list()) {
    const { name, resourceVersion, annotations } = volume.metadata;
    const order = orders.get(name);
    const text = order === undefined ? null : formatKeepOrder(order);
    if (text === null ? findOrderingKey(volume) !== key : text === annotations?.[keepOrderAnnotation]) continue;
    const patch = { metadata: { resourceVersion, annotations: { [keepOrderAnnotation]: text } } };
    const written = await client.mergePatch(persistentVolumeResource, { name }, patch, signal);
    await volumes.whenCaughtUp(written.metadata.resourceVersion, signal);
  }
}
