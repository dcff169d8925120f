import { nodeResource } from "#api/kinds/node.ts";
import type { Pod } from "#api/kinds/pod.ts";
import { boardOfPod } from "#api/rules/daemon-set/board-of-pod.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { formerWritersPlugin } from "./former-writers.ts";
import { ComposeServices } from "./image-volumes/compose-services.ts";
import { imageVolumesController } from "./image-volumes/reconcile.ts";
import { lifecycleController, withLifecycle } from "./lifecycle.ts";
import { withClaimsInsteadOfFolders } from "./per-board-claims/plan.ts";
import { perBoardClaimsController } from "./per-board-claims/reconcile.ts";
import { restartsController } from "./restarts.ts";
import { startsAfterPlugin } from "./starts-after.ts";
import { composeUpdateOrder } from "./update-order.ts";

export function composeLeader(context: ControllerContext): ControllerExtension & SchedulerExtension {
  const services = new ComposeServices(context);
  const startsAfter = startsAfterPlugin(context);
  const formerWriters = formerWritersPlugin(context, services);
  const nodes = context.informers.for(nodeResource);
  const complete = (pod: Pod) =>
    withClaimsInsteadOfFolders(withLifecycle(pod, services), nodes.cache.get(boardOfPod(pod) ?? ""));
  return {
    controllers: [
      imageVolumesController(context, services),
      perBoardClaimsController(context, services),
      lifecycleController(context, services),
      restartsController(context, services),
    ],
    hooks: {
      updateOrder: composeUpdateOrder(context),
      podCreator: {
        createPod: (pod, create, signal) => services.createPod(complete(pod), create, signal),
      },
    },
    scheduling: {
      ...formerWriters,
      watches: [startsAfter, formerWriters].flatMap(({ watches = [] }) => watches),
      whyWaits: (pod) =>
        services.lacksBorrowedVolumes(pod)
          ? "the leader replaces this pod with one that has the claims of volumes_from."
          : (startsAfter.whyWaits?.(pod) ?? formerWriters.whyWaits?.(pod)),
    },
  };
}
