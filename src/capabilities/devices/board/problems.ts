/** Messages that explain why a container does not get its device, and what to do. Pure. */

import type { Problem } from "#agent/pod/container-status.ts";
import type { DeviceSpec } from "../contract/device.ts";
import { notOfferedMessage } from "../contract/device-access.ts";
import { describeDeviceMatch } from "../contract/device-match.ts";
import type { Match } from "./match.ts";
import { resetsMax } from "./plan.ts";

const configReason = "CreateContainerConfigError";

export function configProblem(message: string): Problem {
  return { reason: configReason, message };
}

export function toEventReason({ reason }: Problem): string {
  return reason === configReason ? "Failed" : reason;
}

export function pathConflictProblem(target: string): Problem {
  return configProblem(
    `two Devices would appear as ${target}: give one of them another path with the pod's annotation devices.bramble.io/NAME`,
  );
}

export function deviceInUseProblem(name: string, node: string): Problem {
  return {
    reason: "DeviceInUse",
    message: `another pod on ${node} has the Device ${name}: end that pod, or set spec.shared of the Device if several programs can use it at once`,
  };
}

export function deviceMissingProblem(name: string, spec: DeviceSpec, { unusable }: Match, node: string): Problem {
  const cause =
    unusable === undefined
      ? `the Device ${name} (${describeDeviceMatch(spec)}) is not plugged into ${node}`
      : `${notOfferedMessage(name)}: ${unusable}`;
  return {
    reason: "DeviceMissing",
    message: `${cause}. The container starts when the device is there; "bramble devices" shows what is plugged in`,
  };
}

export function repeatedResetProblem(name: string): Problem {
  return {
    reason: "DeviceKeepsResetting",
    message: `the Device ${name} reappeared with a different device number after more than ${resetsMax} starts in a row, so the container now runs without it. Switch off the program's reset of the device (Z-Wave JS: "soft reset") or check the power supply, and delete the pod`,
  };
}

export const unpluggedMessage = (name: string): string =>
  `A device of container ${name} was unplugged; stopping the container until it is back`;

export const repluggedMessage = (name: string): string =>
  `A device of container ${name} was plugged in again; the container will be restarted`;

export const deniedMessage = (name: string): string =>
  `Container ${name} may no longer use one of its devices; stopping it`;
