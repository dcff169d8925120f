/** Keeps the pods of an update from their boards until the claims of their application are kept. */
import { type PersistentVolume, persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { type Pod, podResource } from "#api/kinds/pod.ts";
import { listTemplateImages } from "#api/rules/images/template-images.ts";
import { takenUpdatesAnnotation } from "#api/rules/one-writer.ts";
import { type KeepOrder, readKeepOrder } from "#capabilities/volumes/contract/keep-order.ts";
import type { SharedInformers } from "#client/shared-informers.ts";

/** Returns `<namespace>/<ID>` for each update of the pod before which data is kept. */
function indexPodByUpdate(pod: Pod): readonly string[] {
  if (pod.metadata.annotations?.[takenUpdatesAnnotation] === undefined) return [];
  return listTemplateImages(pod).flatMap(({ taken }) =>
    taken?.kept === undefined ? [] : `${pod.metadata.namespace}/${taken.kept.update}`,
  );
}

function indexVolumeByUpdate(volume: PersistentVolume): readonly string[] {
  const order = readKeepOrder(volume);
  return order?.together === undefined ? [] : [`${volume.spec.claimRef?.namespace}/${order.update}`];
}

/** Returns the open order for which the pod must wait. */
export function findAwaitedOrder(informers: SharedInformers, pod: Pod): KeepOrder | undefined {
  const [volume] = indexPodByUpdate(pod).flatMap((key) =>
    informers.for(persistentVolumeResource).cache.indexBy(indexVolumeByUpdate).get(key),
  );
  return volume && readKeepOrder(volume);
}

export function explainWait(informers: SharedInformers, pod: Pod): string | undefined {
  const claims = findAwaitedOrder(informers, pod)?.together?.claims.join(", ");
  return claims && `waiting until the data of ${claims} from before the update is kept: see bramble image updates`;
}

/** Tells which of the updates have pods that wait, and which have pods on boards. */
export function readPodsOfUpdates(informers: SharedInformers, namespace: string, updates: readonly string[]) {
  const listWith = (test: (pod: Pod) => boolean) =>
    updates.filter((update) =>
      informers.for(podResource).cache.indexBy(indexPodByUpdate).get(`${namespace}/${update}`).some(test),
    );
  return {
    waiting: listWith(({ spec }) => spec.nodeName === undefined),
    bound: listWith(({ spec }) => spec.nodeName !== undefined),
  };
}
