import type { ControllerContext } from "#client/controller-context.ts";
import type { ControllerExtension } from "#controllers/controller-extension.ts";
import type { SchedulerExtension } from "#scheduler/scheduler-plugin.ts";
import { deviceResource } from "../contract/device.ts";
import { deviceController } from "./reconcile.ts";
import { adviseOnUnschedulablePod, findDeviceRefusal } from "./scheduling.ts";
export function devicesLeader(context: ControllerContext): ControllerExtension & SchedulerExtension {
  const devices = context.informers.for(deviceResource);
  return {
    controllers: [deviceController(context)],
    scheduling: {
      retriesOn: [deviceResource],
      whyWaits: (pod) => findDeviceRefusal(pod, devices.cache),
      advice: (pod, fleet) => adviseOnUnschedulablePod(pod, devices.cache, fleet),
    },
  };
}
