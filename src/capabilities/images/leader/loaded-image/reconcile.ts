/** Keeps each loaded image on enough boards. The boards fetch it themselves, and report that on their Nodes. */

import { nodeResource } from "#api/kinds/node.ts";
import { isConditionTrue } from "#api/meta/condition.ts";
import { formatTime } from "#api/meta/time.ts";
import { repositoryOf } from "#api/rules/images/image-name.ts";
import { type Controller, done, type Outcome } from "#client/controller.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import { defineController, watch } from "#client/define-controller.ts";
import { objectKey } from "#client/object-cache.ts";
import { StatusWriter } from "#controllers/status-writer.ts";
import { imagePinResource } from "../../contract/image-pin.ts";
import { listDigestNames } from "../../contract/loaded-digests.ts";
import { type LoadedImage, loadedImageResource } from "../../contract/loaded-image.ts";
import { planStoringBoards } from "./plan.ts";

/** A board counts as lost after this time, which is longer than a reboot takes. */
const lostAfterMs = 90_000;

/** All full names under which pods find the image. */
const listNames = (image: LoadedImage) => [image.spec.image, ...listDigestNames(image)];

export function loadedImageController(context: ControllerContext): Controller {
  const { informers, clock } = context;
  const images = informers.for(loadedImageResource);
  const nodes = informers.for(nodeResource);
  const pins = informers.for(imagePinResource);
  const pinsByImage = pins.cache.indexBy(({ spec }) => (spec.origin === "loaded" ? [spec.image] : []));
  const imagesByName = images.cache.indexBy(listNames);
  const imagesByRepository = images.cache.indexBy(({ spec }) => [repositoryOf(spec.image)]);
  const writer = new StatusWriter(context, loadedImageResource);
  /** The time from which each unready board counts as lost, by this leader's monotonic clock. */
  const lostAtMs = new Map<string, number>();
  nodes.onChange(({ type, key, object }) => {
    if (type === "deleted" || isConditionTrue(object.status.conditions, "Ready")) lostAtMs.delete(key);
    else if (!lostAtMs.has(key)) lostAtMs.set(key, clock.monotonicMs() + lostAfterMs);
  });

  async function reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const image = images.cache.get(key);
    if (image === undefined) return done;
    const nowMs = clock.monotonicMs();
    const status = planStoringBoards(image, {
      nodes: Array.from(nodes.cache.values()),
      pins: listNames(image)
        .flatMap((name) => pinsByImage.get(name))
        .toSorted((a, b) => (a.spec.digest < b.spec.digest ? -1 : 1)),
      relatedBuilds: imagesByRepository
        .get(repositoryOf(image.spec.image))
        .flatMap((other) => (other === image ? [] : other.spec.digest)),
      isLost: (node) => (lostAtMs.get(node) ?? Number.POSITIVE_INFINITY) <= nowMs,
      now: formatTime(clock.now()),
    });
    const waitsMs = Array.from(lostAtMs.values(), (atMs) => atMs - nowMs).filter((waitMs) => waitMs > 0);
    return writer.write(image, status, waitsMs.length === 0 ? undefined : Math.min(...waitsMs), signal);
  }

  return defineController(context, {
    name: "loaded-image",
    for: loadedImageResource,
    watches: [
      watch(nodes, () => Array.from(images.cache.values(), objectKey)),
      watch(pins, ({ object: { spec } }) =>
        spec.origin === "loaded" ? imagesByName.get(spec.image).map(objectKey) : [],
      ),
    ],
    reconcile,
  });
}
