/** Keeps a Service from taking traffic that is meant for another namespace, a board or another machine. */
import { ApiError } from "#api/api-error.ts";
import { isNode, isService } from "#api/kinds/kind-guards.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { type Service, serviceResource } from "#api/kinds/service.ts";
import { findFixedLanAddress } from "#api/services/fixed-addresses.ts";
import { ingressPortsAnnotation } from "#api/services/ingress-ports.ts";
import { servicePortKeys } from "#api/services/service-port-keys.ts";
import { type ObjectStore, readCollection } from "../storage/object-store.ts";
import { type AdmissionContext, forKind, type Submitted } from "./admission.ts";
import { hasRight } from "./has-right.ts";

/** Requires a permission for each new external IP or port, because boards forward any IP, even a router's. */
export const requireExternalIpRight = forKind(isService, async (context, request, service) => {
  const old = storedService(request);
  const oldPorts = new Set(old && servicePortKeys(old));
  const hasNewPort = servicePortKeys(service).some((port) => !oldPorts.has(port));
  const kept = new Set(hasNewPort ? [] : old?.spec.externalIPs);
  // A fixed address takes all ports, so it counts as new even if it was an external IP before.
  const fixed = findFixedLanAddress(service);
  if (fixed !== undefined && fixed !== (old && findFixedLanAddress(old))) kept.delete(fixed);
  for (const address of service.spec.externalIPs ?? []) {
    const right = { verb: "use", group: "bramble.io", resource: "externalips", name: address };
    if (kept.has(address) || (await hasRight(context, request, right))) continue;
    const why = `spec.externalIPs takes the traffic of ${address} on every board, so user ${JSON.stringify(request.identity.user)} needs the right to use externalips.bramble.io "${address}": ask an administrator for it, or use the type LoadBalancer`;
    throw ApiError.forbidden(request.resource, request.name, why);
  }
  return undefined;
});

/**
 * Refuses a LoadBalancer port that another namespace or the Ingresses use. The leader checks only new LoadBalancers: it
 * cannot tell which existing Service had a port first, and it ignores NodePorts.
 */
export const protectServedPorts = forKind(isService, async (context, request, service) => {
  if (service.spec.type !== "LoadBalancer") return undefined;
  const old = storedService(request);
  const oldPorts = new Set(old?.spec.type === "LoadBalancer" ? servicePortKeys(old) : []);
  const added = servicePortKeys(service).filter((port) => !oldPorts.has(port));
  if (added.length > 0 && !(await hasRight(context, request, { verb: "update", group: "", resource: "services" })))
    await refuseServedPorts(context, request, added, balancerAddressesOf(old));
  return undefined;
});

/** Throws `ApiError` if one of the ports, such as `80/TCP`, is served at those addresses for others than this namespace. */
export async function refuseServedPorts(
  { fleet }: AdmissionContext,
  request: Submitted,
  ports: readonly string[],
  addresses: readonly string[] | "boards",
): Promise<void> {
  if (ports.length === 0) return;
  const served = await readServedPorts(fleet, request.namespace, addresses);
  const taken = ports.find((port) => served.has(port));
  if (taken === undefined) return;
  const why = `port ${taken} is in use by the Ingresses or by a Service of another namespace: choose another port`;
  throw ApiError.forbidden(request.resource, request.name, why);
}

/** Returns the NodePorts of other namespaces, and the ports that they and the Ingresses use at the Service's addresses. */
async function readServedPorts(
  fleet: ObjectStore,
  namespace: string | undefined,
  own: readonly string[] | "boards",
): Promise<ReadonlySet<string>> {
  const services = (await readCollection(fleet, serviceResource, undefined)).map(({ object }) => object);
  const nodes = (await readCollection(fleet, nodeResource, undefined)).map(({ object }) => object).filter(isNode);
  const ofBoards = nodes.flatMap(({ status }) => status.addresses ?? []).map(({ address }) => address);
  // A Service that has one board's address holds its ports on all boards.
  const isOnBoards = own === "boards" || own.some((address) => ofBoards.includes(address));
  const addresses = new Set(isOnBoards ? ofBoards : own);
  const others = services.filter(isService).filter(({ metadata }) => metadata.namespace !== namespace);
  const nodePorts = others
    .flatMap(({ spec }) => spec.ports ?? [])
    .flatMap(({ nodePort, protocol }) => (nodePort === undefined ? [] : `${nodePort}/${protocol}`));
  const balancerPorts = others
    .filter((other) => balancerAddressesOf(other).some((address) => addresses.has(address)))
    .flatMap(servicePortKeys);
  const ingressPorts = (isOnBoards ? nodes : [])
    .flatMap(({ metadata }) => metadata.annotations?.[ingressPortsAnnotation]?.split(",") ?? [])
    .map((port) => `${port}/TCP`);
  return new Set([...nodePorts, ...balancerPorts, ...ingressPorts]);
}

function balancerAddressesOf(service: Service | undefined): readonly string[] {
  return (service?.status.loadBalancer.ingress ?? []).flatMap(({ ip }) => ip ?? []);
}

function storedService({ oldObject }: Submitted): Service | undefined {
  return oldObject !== undefined && isService(oldObject) ? oldObject : undefined;
}
