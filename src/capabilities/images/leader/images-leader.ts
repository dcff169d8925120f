import { nodeResource } from "#api/kinds/node.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { imagePinResource } from "../contract/image-pin.ts";
import { loadedImageResource } from "../contract/loaded-image.ts";
import { imageFilter, imagesToLookUp } from "./image-filter.ts";
import { imagePinController } from "./image-pin/reconcile.ts";
import { ImagePinner, type LookUpImage } from "./image-pinner.ts";
import { loadedImageController } from "./loaded-image/reconcile.ts";
import { restingImagesController } from "./resting-images/reconcile.ts";

export function imagesLeader(
  context: ControllerContext,
  lookUpImage: LookUpImage,
): ControllerExtension & SchedulerExtension {
  const nodes = context.informers.for(nodeResource);
  const pinner = new ImagePinner({ ...context, lookUpImage });
  return {
    controllers: [loadedImageController(context), imagePinController(context), restingImagesController(context)],
    scheduling: {
      retriesOn: [loadedImageResource, imagePinResource],
      // Resolves the tags before scheduling. If a registry does not answer, the pod's board tries again later.
      prepare: (pod, signal) =>
        imagesToLookUp(pod, nodes.cache.list(), pinner).map((use) => pinner.preparePin(pod, use, signal)),
      filterFor: (pod) => imageFilter(pod, pinner),
    },
  };
}
