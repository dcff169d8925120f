/** Fields that a Service keeps when an update leaves them out. */
import { sameJson } from "#lib/same-json.ts";
import { needsHealthCheckPort, usesNodePorts } from "./service-needs.ts";
import { isReachedFromOutside, type ServicePort, type ServiceSpec } from "./service-spec.ts";

/** On update, keeps the allocated addresses and ports, and drops fields that the new Service type does not allow. */
export function restoreService<Service extends { readonly spec: ServiceSpec }>(
  next: Service,
  current: Service,
): Service {
  const spec = withoutObsoleteFields(withSyncedClusterIps(next.spec, current.spec), current.spec);
  return { ...next, spec: withAllocations(spec, current.spec) };
}

/** Updates `clusterIPs` if the client changed only `clusterIP`. */
function withSyncedClusterIps(spec: ServiceSpec, current: ServiceSpec): ServiceSpec {
  const { clusterIP } = spec;
  const isHalf = clusterIP !== undefined && clusterIP !== current.clusterIP;
  return isHalf && sameJson(spec.clusterIPs, current.clusterIPs) ? { ...spec, clusterIPs: [clusterIP] } : spec;
}

/** Fills in omitted addresses and ports from the current Service, so that the original manifest can be applied again. */
function withAllocations(spec: ServiceSpec, current: ServiceSpec): ServiceSpec {
  const { clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy, healthCheckNodePort } = current;
  const hasAddress = spec.type !== "ExternalName" && current.type !== "ExternalName";
  const keepsAddress = hasAddress && spec.clusterIP === undefined && clusterIP !== undefined;
  // Keep the current IP families only if the update omits the policy, because a new policy needs new families.
  const keepsFamilies = hasAddress && spec.ipFamilyPolicy === undefined;
  const { ports } = spec;
  return {
    ...spec,
    ...(keepsAddress ? { clusterIP, clusterIPs } : {}),
    ...(keepsFamilies ? { ipFamilyPolicy, ipFamilies: spec.ipFamilies ?? ipFamilies } : {}),
    ...(ports === undefined ? {} : { ports: usesNodePorts(spec) ? withNodePorts(ports, current.ports) : ports }),
    ...(needsHealthCheckPort(spec) && healthCheckNodePort !== undefined
      ? { healthCheckNodePort: spec.healthCheckNodePort || healthCheckNodePort }
      : {}),
  };
}

/** Restores omitted node ports by port name, unless the update gives that number to another port. */
function withNodePorts(ports: readonly ServicePort[], current: readonly ServicePort[] = []): ServicePort[] {
  const given = new Set(ports.map(({ nodePort }) => nodePort));
  const known = new Map(current.map(({ name, nodePort }) => [name, given.has(nodePort) ? undefined : nodePort]));
  return ports.map((port) => {
    const nodePort = port.nodePort || known.get(port.name);
    return nodePort === undefined ? port : { ...port, nodePort };
  });
}

const ofLoadBalancers = ["allocateLoadBalancerNodePorts", "loadBalancerClass"] as const;
const ofAddresses = ["clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy"] as const;

/** Drops fields that the new type does not allow, if they are unchanged. Validation refuses new values. */
function withoutObsoleteFields(spec: ServiceSpec, current: ServiceSpec): ServiceSpec {
  const former: (keyof ServiceSpec)[] = [
    ...(spec.type === "LoadBalancer" ? [] : ofLoadBalancers),
    ...(spec.type === "ExternalName" ? ofAddresses : []),
    ...(isReachedFromOutside(spec) ? [] : (["externalTrafficPolicy"] as const)),
    ...(needsHealthCheckPort(spec) ? [] : (["healthCheckNodePort"] as const)),
  ];
  const dropped = former.filter((field) => sameJson(spec[field], current[field]));
  const left = { ...spec, ...Object.fromEntries(dropped.map((field) => [field, undefined])) };
  const { ports } = spec;
  if (ports === undefined || usesNodePorts(spec) || !sameNodePorts(ports, current.ports)) return left;
  return { ...left, ports: ports.map(({ nodePort: _, ...port }) => port) };
}

function sameNodePorts(ports: readonly ServicePort[], current: readonly ServicePort[] = []): boolean {
  const numbers = (list: readonly ServicePort[]) => list.map(({ nodePort = 0 }) => nodePort);
  return sameJson(numbers(ports), numbers(current));
}
