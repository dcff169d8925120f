import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { followNetworkHosts } from "./network-hosts.ts";
import { sharedNetworksController } from "./reconcile.ts";

export function composeNetworksLeader(context: ControllerContext): ControllerExtension & SchedulerExtension {
  const { controller, scheduling } = followNetworkHosts(context);
  return { controllers: [sharedNetworksController(context), controller], scheduling };
}
