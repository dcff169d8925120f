import type { Protocol } from "./container.ts";
import type { Pod } from "./pod.ts";
import { sidecarsOf } from "./pod-state.ts";

/** The number of the pod's port with this name and protocol; undefined if no container has one. */
export function findNamedPort({ spec }: Pick<Pod, "spec">, name: string, protocol: Protocol): number | undefined {
  const ports = [...spec.containers, ...sidecarsOf({ spec })].flatMap((container) => container.ports ?? []);
  return ports.find((port) => port.name === name && port.protocol === protocol)?.containerPort;
}
