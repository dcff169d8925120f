/**
 * Turns a pod into an endpoint of a Service. The fleet's EndpointSlices and the boards use the same functions, so that
 * they cannot disagree.
 */

import { ownValue } from "#lib/own-value.ts";
import { findNamedPort } from "../kinds/named-port.ts";
import type { Pod } from "../kinds/pod.ts";
import { isPodFinished, isPodReady } from "../kinds/pod-state.ts";
import type { ServicePort, ServiceSpec } from "../kinds/service-spec.ts";
import type { BoardEndpointPort } from "./board-service.ts";
import { podTargets } from "./pod-targets.ts";

/** The label of an EndpointSlice that names its Service. */
export const serviceNameLabel = "kubernetes.io/service-name";

/** Whether the Service's endpoints come from a selector. Otherwise users list them, or it is an ExternalName. */
export function hasSelector({ type, selector }: Pick<ServiceSpec, "type" | "selector">): boolean {
  return type !== "ExternalName" && Object.keys(selector ?? {}).length > 0;
}

/** Whether the Service's selector chooses the pod; a Service without a selector chooses none. */
export function selectsPod({ selector }: Pick<ServiceSpec, "selector">, pod: Pick<Pod, "metadata">): boolean {
  const labels = Object.entries(selector ?? {});
  return labels.length > 0 && labels.every(([key, value]) => ownValue(pod.metadata.labels, key) === value);
}

/** The address under which the pod is an endpoint; undefined before it has one and after it has ended. */
export function endpointAddress(pod: Pod): string | undefined {
  return isPodFinished(pod) || pod.status.podIP === "" ? undefined : pod.status.podIP;
}

export interface EndpointState {
  readonly ready: boolean;
  readonly serving: boolean;
  readonly terminating: boolean;
}

export function endpointState(
  { publishNotReadyAddresses }: Pick<ServiceSpec, "publishNotReadyAddresses">,
  pod: Pod,
): EndpointState {
  const terminating = pod.metadata.deletionTimestamp !== undefined;
  const serving = isPodReady(pod);
  return { ready: publishNotReadyAddresses === true || (serving && !terminating), serving, terminating };
}

/** Returns the pod's `hostname` for DNS, but only if its `subdomain` is the Service's name. */
export function endpointHostname(service: string, { spec }: Pick<Pod, "spec">): string | undefined {
  return spec.subdomain === service && spec.hostname !== "" ? spec.hostname : undefined;
}

/** Resolves these ports of the named Service for a pod. Skips those that the pod does not have. */
export function endpointPorts(
  service: string,
  ports: readonly ServicePort[],
  pod: Pick<Pod, "metadata" | "spec">,
): readonly BoardEndpointPort[] {
  const own = ownValue(podTargets.read(pod).value, service);
  return ports.flatMap((port) => {
    const number = own === undefined ? targetPort(port, pod) : ownValue(own, port.name ?? "");
    return number === undefined ? [] : [{ name: port.name ?? "", protocol: port.protocol, port: number }];
  });
}

/** Whether there are pods, and none of them has the port that the Service's port names as its target. */
export function lacksTargetPort(port: ServicePort, pods: readonly Pick<Pod, "spec">[]): boolean {
  return pods.length > 0 && pods.every((pod) => targetPort(port, pod) === undefined);
}

/** The application protocol of the Service's port of this name, as `endpointPorts` names it. */
export function appProtocolOf(ports: readonly ServicePort[], portName: string): string | undefined {
  return ports.find(({ name = "" }) => name === portName)?.appProtocol;
}

function targetPort({ targetPort: target, protocol, port }: ServicePort, pod: Pick<Pod, "spec">): number | undefined {
  return typeof target === "string" ? findNamedPort(pod, target, protocol) : (target ?? port);
}
