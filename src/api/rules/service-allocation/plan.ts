/** Plans the addresses and node ports of a Service, and refuses those that it may not have. */
import { formatAddress, parseAddress } from "#lib/ipv4.ts";
import type { Random } from "#lib/random.ts";
import { ApiError } from "../../api-error.ts";
import { type Service, serviceResource } from "../../kinds/service.ts";
import { allocatesNodePorts, needsAddress, needsHealthCheckPort, usesNodePorts } from "../../kinds/service-needs.ts";
import type { ServicePort, ServiceSpec } from "../../kinds/service-spec.ts";
import { kubernetesServiceName, kubernetesServiceNamespace } from "../../services/kubernetes-service.ts";
import { defaultServiceCidr } from "../../services/service-range.ts";
import { invalid } from "../../validation/cause.ts";
import { type Numbers, type NumbersInUse, noNumbers, usedAddressesAndPorts } from "./held-numbers.ts";
import { chooseFreeNumber, isInRange, type NumberRange } from "./number-range.ts";
import { nodePorts, nodePortsText, serviceAddresses } from "./ranges.ts";

export interface Allocation {
  readonly service: Service;
  /** The newly allocated addresses and ports, which must still be free when the Service is written. */
  readonly claimed: Numbers;
}

/**
 * Allocates addresses and ports for `next`. It keeps those of `current`; new ones must not be in `taken`. Throws
 * `ApiError` as Kubernetes does: 422 for an unavailable number, 500 if the range is full.
 */
export function planAllocation(
  next: Service,
  current: Service | undefined,
  taken: NumbersInUse,
  random: Random,
  serviceCidr = defaultServiceCidr,
): Allocation {
  const { spec } = next;
  const planning: Planning = {
    next,
    held: current === undefined ? noNumbers : usedAddressesAndPorts(current),
    taken,
    random,
    serviceCidr,
    range: serviceAddresses(serviceCidr),
    addresses: new Set(),
    ports: new Set(),
  };
  const addressed = needsAddress(spec) ? allocateClusterIp(planning, spec) : spec;
  const opened = usesNodePorts(spec) ? allocateNodePorts(planning, addressed) : addressed;
  const checked = needsHealthCheckPort(spec) ? allocateHealthPort(planning, opened) : opened;
  const { addresses, ports } = planning;
  return { service: { ...next, spec: checked }, claimed: { addresses, ports } };
}

interface Planning {
  readonly next: Service;
  readonly held: Numbers;
  readonly taken: NumbersInUse;
  readonly random: Random;
  readonly serviceCidr: string;
  /** The addresses of `serviceCidr`. */
  readonly range: NumberRange;
  /** The addresses and ports newly allocated so far. */
  readonly addresses: Set<number>;
  readonly ports: Set<number>;
}

const alreadyAllocated = "already allocated";
const full = "range is full";

function allocateClusterIp(planning: Planning, spec: ServiceSpec): ServiceSpec {
  const { next, held, random, range, addresses } = planning;
  const { clusterIP, clusterIPs } = spec;
  if (clusterIP === undefined) {
    const chosen = chooseFreeNumber(range, (address) => isAddressTaken(planning, address), random);
    if (chosen === undefined) throw ApiError.internal(`failed to allocate a serviceIP: ${full}`);
    addresses.add(chosen);
    const text = formatAddress(chosen);
    return { ...spec, clusterIP: text, clusterIPs: [text] };
  }
  const address = parseAddress(clusterIP);
  if (address !== undefined && held.addresses.has(address)) return spec;
  const refuse = (why: string) => {
    const cause = invalid("spec.clusterIPs", clusterIPs, `failed to allocate IP ${clusterIP}: provided IP is ${why}`);
    return ApiError.invalid(serviceResource, next.metadata.name, [cause]);
  };
  if (address === undefined || !isInRange(range, address))
    throw refuse(`not in the valid range. The range of valid IPs is ${planning.serviceCidr}`);
  if (isAddressTaken(planning, address)) throw refuse(alreadyAllocated);
  addresses.add(address);
  return spec;
}

/** Whether an address is in use. The first is reserved for the `kubernetes` Service: the API's certificates name it. */
function isAddressTaken({ next, taken, range }: Planning, address: number): boolean {
  if (address !== range.first) return taken.hasAddress(address);
  const { name, namespace } = next.metadata;
  return name !== kubernetesServiceName || namespace !== kubernetesServiceNamespace;
}

/** Allocates node ports. Service ports with the same number but different protocols share one node port. */
function allocateNodePorts(planning: Planning, spec: ServiceSpec): ServiceSpec {
  const ports = spec.ports ?? [];
  const known = new Map<number, number>();
  for (const [index, { port, nodePort = 0 }] of ports.entries()) {
    if (nodePort === 0) continue;
    reserveNodePort(planning, nodePort, `spec.ports[${index}].nodePort`);
    if (!known.has(port)) known.set(port, nodePort);
  }
  if (!allocatesNodePorts(spec)) return spec;
  const opened = ports.map((port): ServicePort => {
    if ((port.nodePort ?? 0) !== 0) return port;
    const nodePort = known.getOrInsertComputed(port.port, () => chooseNodePort(planning, "a nodePort"));
    return { ...port, nodePort };
  });
  return { ...spec, ports: opened };
}

function allocateHealthPort(planning: Planning, spec: ServiceSpec): ServiceSpec {
  const { healthCheckNodePort = 0 } = spec;
  if (healthCheckNodePort === 0) {
    return { ...spec, healthCheckNodePort: chooseNodePort(planning, "a HealthCheck NodePort 0") };
  }
  const isOwn = (spec.ports ?? []).some(({ nodePort }) => nodePort === healthCheckNodePort);
  const why = isOwn ? formatPortError(alreadyAllocated) : tryReservePort(planning, healthCheckNodePort);
  if (why === undefined) return spec;
  throw invalidPortError(
    planning,
    "spec.healthCheckNodePort",
    healthCheckNodePort,
    `failed to allocate requested HealthCheck NodePort ${healthCheckNodePort}: ${why}`,
  );
}

function reserveNodePort(planning: Planning, nodePort: number, field: string): void {
  const why = tryReservePort(planning, nodePort);
  if (why !== undefined) throw invalidPortError(planning, field, nodePort, why);
}

/** Reserves a node port for the Service. Returns the reason if the port is not available. */
function tryReservePort({ held, taken, ports }: Planning, port: number): string | undefined {
  if (held.ports.has(port) || ports.has(port)) return undefined;
  if (!isInRange(nodePorts, port))
    return formatPortError(`not in the valid range. The range of valid ports is ${nodePortsText}`);
  if (taken.hasPort(port)) return formatPortError(alreadyAllocated);
  ports.add(port);
  return undefined;
}

function formatPortError(what: string): string {
  return `provided port is ${what}`;
}

function chooseNodePort({ taken, random, ports }: Planning, what: string): number {
  const chosen = chooseFreeNumber(nodePorts, (port) => taken.hasPort(port) || ports.has(port), random);
  if (chosen === undefined) throw ApiError.internal(`failed to allocate ${what}: ${full}`);
  ports.add(chosen);
  return chosen;
}

function invalidPortError({ next }: Planning, field: string, port: number, why: string): ApiError {
  return ApiError.invalid(serviceResource, next.metadata.name, [invalid(field, port, why)]);
}
