/** Finds the Devices in a pod's requests and in a board's resources. */
import type { Container } from "#api/kinds/container.ts";
import type { PodSpec } from "#api/kinds/pod-spec.ts";
import { quantityValue } from "#api/meta/quantity.ts";
import { devicePrefix } from "./device-names.ts";

type Amounts = Readonly<Record<string, string>>;

export function isDeviceResource(name: string): boolean {
  return name.startsWith(devicePrefix);
}

/** The names of the Devices whose amount in `amounts` is at least 1. */
function deviceNamesInResources(amounts: Amounts = {}): readonly string[] {
  return Object.keys(amounts).flatMap((name) =>
    isDeviceResource(name) && quantityValue(amounts[name] ?? "0") > 0 ? name.slice(devicePrefix.length) : [],
  );
}

export function devicesOfContainer({ resources: { limits, requests } }: Container): readonly string[] {
  return deviceNamesInResources({ ...limits, ...requests });
}

export function devicesOfPod({
  initContainers = [],
  containers,
}: Pick<PodSpec, "initContainers" | "containers">): readonly string[] {
  return [...new Set([...initContainers, ...containers].flatMap(devicesOfContainer))];
}
