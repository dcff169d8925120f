/** Which of a Service's addresses and ports this board forwards. */
import type { BoardServicePort } from "#api/services/board-service.ts";
import { lanAdvertisementPort } from "#api/services/kept-ports.ts";
import { addressAt, includesAddress, parsePrefix } from "#lib/ipv4.ts";

export interface ForwardingRules {
  readonly isClusterAddress: (address: string) => boolean;
  readonly isPodAddress: (address: string) => boolean;
  /** Cluster addresses with rules of their own: those of the API and of the name server. */
  readonly routedElsewhere: ReadonlySet<string>;
  /** Ports that boards reserve on their own addresses even if a Service asks for them: the fleet's ports, and SSH. */
  readonly keptPorts: ReadonlySet<number>;
  /** The addresses of all boards and voters. A board's rules also apply to its own connections to the others. */
  readonly boardAddresses: ReadonlySet<string>;
  /** This board's address. */
  readonly ownAddress?: string | undefined;
}

/** Creates the forwarding rules, without board addresses at first. Throws if a range is not a prefix. */
export function forwardingRules(
  { serviceCidr, podCidrFleet }: { readonly serviceCidr: string; readonly podCidrFleet: string },
  keptPorts: Iterable<number>,
): ForwardingRules {
  const services = parsePrefix(serviceCidr);
  const pods = parsePrefix(podCidrFleet);
  if (services === undefined || pods === undefined) throw new Error(`not prefixes: ${serviceCidr}, ${podCidrFleet}`);
  return {
    isClusterAddress: (address) => includesAddress(services, address),
    isPodAddress: (address) => includesAddress(pods, address),
    routedElsewhere: new Set([1, 10].map((index) => addressAt(services, index))),
    keptPorts: new Set(keptPorts),
    boardAddresses: new Set(),
  };
}

/** Why this port of an address in `externalIPs` is not forwarded; undefined if it is. */
export function whyExternalPortReserved(
  address: string,
  { port, protocol }: BoardServicePort,
  rules: ForwardingRules,
): string | undefined {
  // Refuse these ranges: they contain the API, the name server, and the servers of images, copies and backups.
  if (rules.isClusterAddress(address) || rules.isPodAddress(address))
    return `the external IP ${address} is not served, because it lies in the fleet's range for pods or Services: choose an address of your LAN`;
  const isKept = rules.keptPorts.has(port) || (protocol === "UDP" && port === lanAdvertisementPort);
  if (!isKept || !rules.boardAddresses.has(address)) return undefined;
  return `port ${port} of the external IP ${address} is not served, because that board needs it for SSH or the fleet's own traffic: choose another port, or an address that no board has`;
}

/** Why the NodePort is not forwarded; undefined if it is, or if there is none. */
export function whyNodePortReserved(
  { nodePort }: BoardServicePort,
  { keptPorts }: ForwardingRules,
): string | undefined {
  if (nodePort === undefined || !keptPorts.has(nodePort)) return undefined;
  return `the NodePort ${nodePort} is not served, because the boards need it for the fleet's own traffic: set another nodePort`;
}
