/**
 * Computes the elements of one Service for the kernel's maps. Addresses and ports map to a mark, the mark to the number
 * of endpoints, and the mark with a random choice to one endpoint. So a change of the Service touches only few
 * elements.
 */
import type { HostPort } from "#api/kinds/host-ports.ts";
import type { BoardService, BoardServicePort } from "#api/services/board-service.ts";
import { markedPortsMax } from "#api/services/port-limits.ts";
import { rankEndpoints, type Target, usableTargets } from "#api/services/usable-endpoints.ts";
import { contains, formatAddress, parseAddress, parseNetwork } from "#lib/ipv4.ts";
import type { Elements } from "../element-table/ports.ts";
import { allPortsMark, connectionMark, hostPortMark } from "./connection-mark.ts";
import { type ForwardingRules, whyExternalPortReserved, whyNodePortReserved } from "./forwarding-rules.ts";

/** Returns a Service's elements; none for headless and ExternalName Services, which have no address. */
export function serviceElements(service: BoardService, rules: ForwardingRules): Elements {
  const { routedElsewhere, keptPorts } = rules;
  const { clusterIP, type } = service;
  const clusterAddress = clusterIP === undefined ? undefined : parseAddress(clusterIP);
  if (clusterIP === undefined || clusterAddress === undefined || type === "ExternalName") return new Map();
  if (routedElsewhere.has(clusterIP)) return new Map();
  const sources = admittedSources(service.sourceRanges);
  const elements = allPortsElements(service, clusterAddress);
  const counts = { udp: 0, other: 0 };
  for (const port of service.ports) {
    const kind = port.protocol === "UDP" ? "udp" : "other";
    const index = counts[kind]++;
    if (index >= markedPortsMax) continue;
    const markOf = (isLocal: boolean) => connectionMark({ clusterAddress, protocol: port.protocol, index, isLocal });
    addPools(elements, service, port, markOf);
    const key = (address: string) => `${address} . ${port.protocol.toLowerCase()} . ${port.port}`;
    elements.set(`addresses ${key(clusterIP)}`, markOf(service.internalLocal));

    const mayForward = (address: string) => address === service.lan?.address || !keptPorts.has(port.port);
    // Connections to a port that another board leaves to its program must reach that board. `PortGate` decides for this one.
    const isTaken = (address: string) =>
      address !== rules.ownAddress && service.takenPorts?.includes(`${address}:${port.port}/${port.protocol}`) === true;
    const balancers = service.loadBalancerIPs.filter(
      (address) => isAddress(address) && mayForward(address) && !isTaken(address),
    );
    const external = service.externalIPs.filter(
      (address) => isAddress(address) && whyExternalPortReserved(address, port, rules) === undefined,
    );
    const outside = [...external, ...balancers];
    for (const address of outside) elements.set(`addresses ${key(address)}`, markOf(isOwnBoardsPort(service)));
    const hasNodePort = port.nodePort !== undefined && whyNodePortReserved(port, rules) === undefined;
    const nodePort = hasNodePort ? `${port.protocol.toLowerCase()} . ${port.nodePort}` : undefined;
    if (nodePort !== undefined) elements.set(`ports ${nodePort}`, markOf(false));
    if (service.externalLocal) {
      for (const address of outside) elements.set(`outer-addresses ${key(address)}`, markOf(true));
      if (nodePort !== undefined) elements.set(`outer-ports ${nodePort}`, markOf(true));
    }
    if (sources === undefined) continue;
    for (const address of balancers) {
      elements.set(`guarded ${key(address)}`, "");
      for (const source of sources) elements.set(`admitted ${source} . ${key(address)}`, "");
    }
  }
  return elements;
}

/** Whether the Service stands in for the host ports of a global Compose service: each board serves only its own address. */
export function isOwnBoardsPort({ isAtAllAddresses, internalLocal }: BoardService): boolean {
  return isAtAllAddresses === true && internalLocal;
}

/** Returns the elements that forward every port. Without an endpoint there are none, and connections are refused. */
function allPortsElements(service: BoardService, clusterAddress: number): Map<string, string> {
  const { allPorts, endpoints, internalLocal } = service;
  const ranked =
    allPorts === undefined ? [] : rankEndpoints(endpoints.filter(({ isLocal }) => isLocal || !internalLocal));
  const target = ranked[(allPorts?.index ?? 0) % ranked.length];
  if (target === undefined) return new Map();
  const mark = allPortsMark(clusterAddress);
  const elements = new Map([
    [`all-ports ${formatAddress(clusterAddress)}`, mark],
    [`all-ports-endpoint ${mark}`, target.address],
  ]);
  return target.isLocal ? elements.set(`selves ${target.address} . ${target.address}`, "") : elements;
}

function addPools(
  elements: Map<string, string>,
  { endpoints, affinitySeconds, internalLocal, externalLocal }: BoardService,
  port: BoardServicePort,
  markOf: (isLocal: boolean) => string,
): void {
  const all = usableTargets(endpoints, port);
  const local = usableTargets(
    endpoints.filter(({ isLocal }) => isLocal),
    port,
  );
  // A manually written endpoint names no board, so it may belong to a pod of this board.
  const own = usableTargets(
    endpoints.filter(({ isLocal, node }) => isLocal || node === undefined),
    port,
  );
  // nftables cannot compare a packet's two addresses with each other, but can look up the pair.
  for (const { address } of own) elements.set(`selves ${address} . ${address}`, "");
  const add = (mark: string, targets: readonly Target[], whenEmpty: string) => {
    targets.forEach(({ address, port: number }, index) => {
      elements.set(`endpoint-${index} ${mark}`, `${address} . ${number}`);
    });
    const isKept = affinitySeconds !== undefined && targets.length > 0;
    elements.set(
      `pools ${mark}`,
      targets.length === 0 ? whenEmpty : `goto ${isKept ? "keep" : "pick"}-${targets.length}`,
    );
    if (isKept) elements.set(`kept ${mark}`, `jump remember-${affinitySeconds}`);
  };
  // Without any endpoint, clients are refused at once. If only other boards have endpoints, packets are dropped, so
  // that the client tries another board.
  add(markOf(false), all, "goto refuse");
  if (internalLocal || externalLocal) add(markOf(true), local, all.length === 0 ? "goto refuse" : "drop");
}

function isAddress(text: string): boolean {
  return parseAddress(text) !== undefined;
}

/**
 * Returns the source ranges that may use a load balancer; undefined if all may. Drops invalid ranges, and nested ones,
 * because nftables refuses overlaps.
 */
function admittedSources(ranges: readonly string[]): readonly string[] | undefined {
  if (ranges.length === 0) return undefined;
  const prefixes = ranges.flatMap((text) => parseNetwork(text) ?? []);
  if (prefixes.some(({ bits }) => bits === 0)) return undefined;
  const widest = prefixes.filter(
    (prefix, index) =>
      !prefixes.some(
        (other, at) => at !== index && contains(other, prefix) && (other.bits < prefix.bits || at < index),
      ),
  );
  return widest.map(({ base, bits }) => (bits === 32 ? formatAddress(base) : `${formatAddress(base)}/${bits}`));
}

/** The elements for a pod's host ports, at most `hostPortsMax`, in the same maps as those of Services. */
export function hostPortElements(podAddress: string, ports: readonly HostPort[]): Elements {
  const elements = new Map<string, string>();
  ports.forEach((hostPort, index) => {
    const { protocol, port, address, podPort } = hostPort;
    const mark = hostPortMark(podAddress, protocol, index);
    const key = `${protocol.toLowerCase()} . ${port}`;
    elements.set(isOnAllAddresses(hostPort) ? `ports ${key}` : `addresses ${address} . ${key}`, mark);
    elements.set(`pools ${mark}`, "goto pick-1");
    elements.set(`endpoint-0 ${mark}`, `${podAddress} . ${podPort}`);
    elements.set(`selves ${podAddress} . ${podAddress}`, "");
  });
  return elements;
}

export function isOnAllAddresses({ address }: HostPort): boolean {
  return address === undefined || !isAddress(address);
}
