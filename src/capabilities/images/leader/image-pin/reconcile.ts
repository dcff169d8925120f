/** Deletes expired ImagePins. This is not urgent: a pod that needs such a pin replaces it anyway. */

import { daemonSetResource } from "#api/kinds/apps/daemon-set.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { podResource } from "#api/kinds/pod.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { imagePinResource } from "../../contract/image-pin.ts";
import {
  findPodStartedWithPin,
  indexByHolder,
  isPinValid,
  isPrefetchPin,
  pinKeysOf,
  withoutHolders,
} from "../../contract/image-pins.ts";

/** How long a board may take to list a downloaded image build on its Node. */
const settleMs = 30_000;
/** How often pins are checked again, to notice builds that boards have removed. */
const recheckMs = 3_600_000;

export function imagePinController(context: ControllerContext): Controller {
  const { client, informers } = context;
  const pins = informers.for(imagePinResource);
  const pods = informers.for(podResource);
  const nodes = informers.for(nodeResource);
  const sets = informers.for(daemonSetResource);
  const pinsByHolder = pins.cache.indexBy(indexByHolder);
  /** Prefetch pins that had no pod at the last check. That is normal for a moment while a pod is replaced. */
  const unused = new Set<string>();

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const pin = pins.cache.get(key);
    const wasUnused = unused.delete(key);
    if (pin === undefined) return done;
    const gone = indexByHolder(pin).filter(
      (holder) => !sets.cache.list().some(({ metadata }) => metadata.uid === holder),
    );
    if (gone.length > 0) {
      await client.update(imagePinResource, { ...pin, spec: withoutHolders(pin.spec, gone) }, signal);
      return done;
    }
    const { namespace, uid, resourceVersion } = pin.metadata;
    const users = Array.from(pods.cache.values()).filter(
      (pod) => pod.metadata.namespace === namespace && pinKeysOf(pod).includes(key),
    );
    const podUID = isPrefetchPin(pin) ? findPodStartedWithPin(pin, users)?.metadata.uid : undefined;
    if (podUID !== undefined) await client.update(imagePinResource, { ...pin, spec: { ...pin.spec, podUID } }, signal);
    if (isPinValid(pin, users, nodes.cache.values()))
      return { kind: "after", delayMs: isPrefetchPin(pin) ? settleMs : recheckMs };
    if (isPrefetchPin(pin) && !wasUnused) {
      unused.add(key);
      return { kind: "after", delayMs: settleMs };
    }
    await client.delete(imagePinResource, pin.metadata, { preconditions: { uid, resourceVersion } }, signal);
    return done;
  }

  return defineController(context, {
    name: "image-pin",
    watches: [
      watch(pins, undefined, settleMs),
      watch(sets, ({ type, object }) =>
        type === "deleted" ? pinsByHolder.get(object.metadata.uid ?? "").map(objectKey) : [],
      ),
      watch(
        pods,
        ({ type, object }) =>
          type === "deleted" && pins.cache.size > 0 ? pinKeysOf(object).filter((key) => pins.cache.get(key)) : [],
        settleMs,
      ),
    ],
    reconcile,
  });
}
