/** Explains why a pod that requests Devices is not scheduled. A Node's resources show which Devices it has. Pure. */

import type { Pod } from "#api/kinds/pod.ts";
import { otherAllocatable, podDemand } from "#api/rules/scheduling/resource-demand.ts";
import type { Candidate } from "#scheduler/candidate.ts";
import type { Device } from "../contract/device.ts";
import { explainDeviceRefusal } from "../contract/device-access.ts";
import { describeDeviceMatch } from "../contract/device-match.ts";
import { deviceResourceName } from "../contract/device-names.ts";
import { devicesOfPod } from "../contract/pod-devices.ts";

interface Devices {
  get(name: string): Device | undefined;
}

/** Returns why the pod may not use a Device. Such a pod is not scheduled, or it could block permitted pods. */
export function findDeviceRefusal(pod: Pod, devices: Devices): string | undefined {
  if (podDemand(pod).others.size === 0) return undefined;
  const { namespace = "" } = pod.metadata;
  return devicesOfPod(pod.spec)
    .map((name) => explainDeviceRefusal(name, devices.get(name)?.spec, namespace))
    .find(Boolean);
}

/** Advice for a pod that fits on no board. */
export function adviseOnUnschedulablePod(pod: Pod, devices: Devices, fleet: readonly Candidate[]): readonly string[] {
  return devicesOfPod(pod.spec).flatMap((name) => {
    const device = devices.get(name);
    return (device && adviceForDevice(device, pod, fleet)) ?? [];
  });
}

function adviceForDevice(
  { metadata: { name }, spec }: Device,
  pod: Pod,
  fleet: readonly Candidate[],
): string | undefined {
  const resource = deviceResourceName(name);
  const requestedAmount = (one: Pod) => podDemand(one).others.get(resource) ?? 0;
  const boards = fleet.filter(({ node }) => otherAllocatable(node, resource) > 0);
  if (boards.length === 0)
    return `No board offers the Device ${name} (${describeDeviceMatch(spec)}): plug it in, or see "bramble devices".`;
  if (spec.shared) return undefined;
  if (requestedAmount(pod) > 1) return `The Device ${name} is not shared: ask for 1 of it, in one container.`;
  if (!boards.every(({ pods }) => pods.some((other) => requestedAmount(other) > 0))) return undefined;
  return `Another pod has the Device ${name}: end that pod. If it is an older one of the same Deployment, set strategy.type to Recreate.`;
}
