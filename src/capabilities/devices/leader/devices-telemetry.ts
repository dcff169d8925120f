/** Reports Devices that no board has. Offline boards and ambiguous devices are reported separately. */

import { findCondition } from "#api/meta/condition.ts";
import type { Trouble } from "#telemetry/attention/trouble.ts";
import type { TelemetryExtension } from "#telemetry/extension.ts";
import { type Device, deviceResource } from "../contract/device.ts";
import { missingReason, pluggedCondition } from "../contract/device-match.ts";

export const devicesTelemetry: TelemetryExtension = ({ follow }) => {
  const devices = follow(deviceResource);
  return {
    findInFleet(found) {
      for (const device of devices.values()) found.add(`device.${device.metadata.name}`, missingDeviceWarning(device));
    },
  };
};

function missingDeviceWarning({ metadata: { name }, spec, status }: Device): Trouble | undefined {
  const condition = findCondition(status.conditions, pluggedCondition);
  if (condition?.reason !== missingReason) return undefined;
  const command = "bramble devices";
  return {
    severity: "warning",
    title: `The device ${name} is missing`,
    advice: `The cause: ${condition.message}. Plug it in, or delete the Device if it is gone for good. See what is plugged in: ${command}`,
    ...(spec.nodeName !== undefined && { node: spec.nodeName }),
    command,
    kind: "Device",
    name,
    since: condition.lastTransitionTime,
  };
}
