import type { ControllerContext } from "../../../client/controller-context.ts";
import type { ControllerExtension } from "../../../controllers/controller-extension.ts";
import type { SchedulerExtension } from "../../../scheduler/scheduler-plugin.ts";
import { ComposeServices } from "./image-volumes/compose-services.ts";
import { imageVolumesController } from "./image-volumes/reconcile.ts";
import { startsAfterPlugin } from "./starts-after.ts";
export function composeLeader(context: ControllerContext): ControllerExtension & SchedulerExtension {
  const services = new ComposeServices(context);
  return {
    controllers: [imageVolumesController(context, services)],
    hooks: { podCreator: services },
    scheduling: startsAfterPlugin(context),
  };
}
