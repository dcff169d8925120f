/** Finds the address of a bridge's destination, and refuses an address that a pod of the namespace could not reach. */
import type { BoardService } from "#api/services/board-service.ts";
import { isAllowedTarget, usableTargets } from "#api/services/usable-endpoints.ts";
import { includesAddress, parseAddress, parsePrefix } from "#lib/ipv4.ts";
import type { BridgeReach } from "../contract/bridge-order.ts";

export interface DestinationSources {
  readonly reach: BridgeReach;
  readonly services: readonly BoardService[];
  /** The fleet's ranges for pods and for Services. */
  readonly fleetRanges: readonly string[];
  /** The board's own address, which its pods reach whatever their policies are. */
  readonly boardAddress: string;
  /** The pods of this board whose ingress is limited by NetworkPolicies. */
  readonly isolatedPods: readonly { readonly address: string | undefined; readonly hostPorts: readonly number[] }[];
  /** Whether one of the board's interfaces has this address. */
  readonly isOwnAddress: (address: string) => boolean;
  /** Returns the IPv4 addresses of a host name. Rejects if it has none. */
  readonly lookUp: (host: string) => Promise<readonly string[]>;
  /** Returns a number from 0 to below 1, so that each attempt may try another address. */
  readonly random: () => number;
}

/** Returns the address to connect to. Rejects with the cause and the remedy. */
export async function resolveDestination(host: string, port: number, sources: DestinationSources): Promise<string> {
  const { reach, services } = sources;
  if (reach.refusal !== undefined) throw new Error(reach.refusal);
  if (reach.service === undefined) return resolveOutsideHost(host, port, sources);
  const service = services.find(({ namespace, name }) => `${namespace}/${name}` === reach.service);
  if (service === undefined) throw new Error(`the Service ${reach.service} has not reached this board yet`);
  if (service.externalName !== undefined) return resolveOutsideHost(service.externalName, port, sources);
  const addresses = listEndpointAddresses(service, port);
  const forbidden = addresses.find((address) => !isAllowedByPolicies(address, sources));
  if (forbidden !== undefined) throw new Error(describePolicyRefusal(forbidden));
  const address = chooseOne(addresses, sources);
  if (address === undefined)
    throw new Error(`the Service ${reach.service} has no ready pod at port ${port}: check its pods and its ports`);
  return service.clusterIP ?? address;
}

function listEndpointAddresses(
  { clusterIP, ports, endpoints, allPorts }: BoardService,
  port: number,
): readonly string[] {
  const listed = ports.find((each) => each.port === port && each.protocol === "TCP");
  if (clusterIP === undefined || (listed === undefined && allPorts !== undefined))
    return endpoints.flatMap(({ address, ready }) => (ready && isAllowedTarget(address) ? address : []));
  return listed === undefined ? [] : usableTargets(endpoints, listed).map(({ address }) => address);
}

async function resolveOutsideHost(host: string, port: number, sources: DestinationSources): Promise<string> {
  if (host.includes(":")) throw new Error("pods have no IPv6, so bridges have none: use a name or an IPv4 address");
  const addresses = parseAddress(host) === undefined ? await sources.lookUp(host) : [host];
  const problems = addresses.map((address) => findAddressProblem(address, port, sources));
  const allowed = addresses.filter((_, index) => problems[index] === undefined);
  const address = chooseOne(allowed, sources);
  if (address === undefined) throw new Error(problems[0] ?? `${host} has no IPv4 address`);
  return address;
}

function findAddressProblem(address: string, port: number, sources: DestinationSources): string | undefined {
  if (!isAllowedTarget(address))
    return `${address} is a loopback, link-local or multicast address, which pods cannot reach: use the broker's address on the LAN`;
  if (sources.fleetRanges.some((range) => isInRange(address, range)))
    return `${address} is an address inside the fleet: set spec.url to the name of a Service`;
  if (leadsToIsolatedPod(address, port, sources))
    return `${address}:${port} leads to a pod on this board that NetworkPolicies protect: set spec.url to the name of its Service`;
  return isAllowedByPolicies(address, sources) ? undefined : describePolicyRefusal(address);
}

/** The kernel applies no ingress rules to a board's own connections, and the leader checks only those to a Service's name. */
function leadsToIsolatedPod(address: string, port: number, sources: DestinationSources): boolean {
  const { isolatedPods, services } = sources;
  const isOwn = sources.isOwnAddress(address);
  if (isOwn && isolatedPods.some(({ hostPorts }) => hostPorts.includes(port))) return true;
  const isEntrance = ({ ports, externalIPs, loadBalancerIPs, lan, allPorts }: BoardService) => {
    const tcpPorts = ports.filter(({ protocol }) => protocol === "TCP");
    if (isOwn && tcpPorts.some(({ nodePort }) => nodePort === port)) return true;
    const hasAddress = [...externalIPs, ...loadBalancerIPs, lan?.address].includes(address);
    return hasAddress && (allPorts !== undefined || tcpPorts.some((each) => each.port === port));
  };
  const endpoints = services.filter(isEntrance).flatMap((service) => service.endpoints);
  return endpoints.some((endpoint) => isolatedPods.some((pod) => pod.address === endpoint.address));
}

function isAllowedByPolicies(address: string, { reach: { blocks }, boardAddress }: DestinationSources): boolean {
  if (blocks === undefined || address === boardAddress) return true;
  return blocks.some(
    ({ cidr, except }) => isInRange(address, cidr) && !except.some((each) => isInRange(address, each)),
  );
}

function describePolicyRefusal(address: string): string {
  return `the namespace's NetworkPolicies let no pod connect to ${address} at this port: add an egress rule with an ipBlock`;
}

function isInRange(address: string, cidr: string): boolean {
  const prefix = parsePrefix(cidr);
  return prefix !== undefined && includesAddress(prefix, address);
}

function chooseOne(addresses: readonly string[], { random }: DestinationSources): string | undefined {
  return addresses[Math.floor(random() * addresses.length)];
}
