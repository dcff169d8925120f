/** The addresses and ports that a Service needs, by its type. */
import type { ServiceSpec } from "./service-spec.ts";

type Typed = Pick<ServiceSpec, "type">;

export function isHeadless({ clusterIP }: Pick<ServiceSpec, "clusterIP">): boolean {
  return clusterIP === "None";
}

/** Whether the Service needs a cluster IP. ExternalName and headless Services do not. */
export function needsAddress(spec: Pick<ServiceSpec, "type" | "clusterIP">): boolean {
  return spec.type !== "ExternalName" && !isHeadless(spec);
}

/** Whether every board opens ports for the Service. */
export function usesNodePorts({ type }: Typed): boolean {
  return type === "NodePort" || type === "LoadBalancer";
}

/** Whether Service ports without a `nodePort` get one automatically. */
export function allocatesNodePorts(spec: Pick<ServiceSpec, "type" | "allocateLoadBalancerNodePorts">): boolean {
  return spec.type === "NodePort" || (spec.type === "LoadBalancer" && spec.allocateLoadBalancerNodePorts !== false);
}

/** Whether the Service needs a `healthCheckNodePort`, where load balancers check each board for local pods. */
export function needsHealthCheckPort({
  type,
  externalTrafficPolicy,
}: Pick<ServiceSpec, "type" | "externalTrafficPolicy">) {
  return type === "LoadBalancer" && externalTrafficPolicy === "Local";
}
