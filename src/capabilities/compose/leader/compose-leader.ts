import type { Pod } from "#api/kinds/pod.ts";
import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { formerWritersPlugin } from "./former-writers.ts";
import { ComposeServices } from "./image-volumes/compose-services.ts";
import { imageVolumesController } from "./image-volumes/reconcile.ts";
import { lifecycleController, withLifecycle } from "./lifecycle.ts";
import { type DataTakeover, perBoardClaimsController } from "./per-board-claims/reconcile.ts";
import { restartsController } from "./restarts.ts";
import { giveWayToGlobalServices } from "./retired/give-way.ts";
import { retiredServicesController } from "./retired/reconcile.ts";
import { startsAfterPlugin } from "./starts-after.ts";

export function composeLeader(
  context: ControllerContext,
  createTakeover?: (context: ControllerContext, services: ComposeServices) => DataTakeover,
): ControllerExtension & SchedulerExtension {
  const services = new ComposeServices(context);
  const startsAfter = startsAfterPlugin(context);
  const formerWriters = formerWritersPlugin(context, services);
  const giveWay = giveWayToGlobalServices(context);
  const takeover = createTakeover?.(context, services);
  const complete = (pod: Pod) => withLifecycle(takeover?.completePod(pod) ?? pod, services);
  return {
    controllers: [
      imageVolumesController(context, services),
      perBoardClaimsController(context, services, takeover),
      lifecycleController(context, services),
      restartsController(context, services),
      retiredServicesController(context),
      giveWay.controller,
    ],
    hooks: {
      podCreator: {
        createPod: (pod, create, signal) => services.createPod(complete(pod), create, signal),
      },
    },
    scheduling: {
      filterFor: (pod) => giveWay.filterFor(pod) ?? formerWriters.filterFor?.(pod),
      watches: [startsAfter, formerWriters].flatMap(({ watches = [] }) => watches),
      whyWaits: (pod) =>
        services.lacksBorrowedVolumes(pod)
          ? "the leader replaces this pod with one that has the claims of volumes_from."
          : (startsAfter.whyWaits?.(pod) ?? formerWriters.whyWaits?.(pod)),
    },
  };
}
