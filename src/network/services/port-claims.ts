/** The ports that Services and pods ask for on the board's own addresses. Each is forwarded only once it is granted. */
import type { HostPort } from "#api/kinds/host-ports.ts";
import { type BoardService, isPublicService } from "#api/services/board-service.ts";
import type { Elements } from "../element-table/ports.ts";
import type { RefusalSubject } from "../kernel-support/ports.ts";
import type { ForwardingRules } from "./forwarding-rules.ts";
import { isOnAllAddresses } from "./service-elements.ts";

export interface BoardPort {
  readonly protocol: "TCP" | "UDP";
  readonly port: number;
  /** Set if clients outside the LAN may connect over IPv6. */
  readonly isPublic?: true;
}

export interface PortClaim extends BoardPort {
  readonly subject: RefusalSubject;
  /** One of the board's addresses; undefined for all of them. */
  readonly address: string | undefined;
  /** The pods of this board that get the connections. */
  readonly targets: readonly { readonly address: string; readonly port: number }[];
  /** False if nothing would answer, if only certain clients may connect, or if a pod may have to listen there itself. */
  readonly isOpen: boolean;
}

export interface PortGrant {
  /** The board's addresses at which the port stays with other programs. */
  readonly spared: readonly string[];
}

export interface PortGate {
  /** Takes all current claims, and resolves once the new ones are decided. Never rejects. */
  settle(claims: readonly PortClaim[]): Promise<void>;
  /** Undefined while the claim is undecided, or another program has the port. */
  grantOf(claim: PortClaim): PortGrant | undefined;
}

/** The mark of connections that no Service handles. */
const noMark = "0x00000000";

export function serviceClaims(
  service: BoardService,
  subject: RefusalSubject,
  [boardAddress, ...further]: readonly [string, ...string[]],
  { keptPorts, isPodAddress }: ForwardingRules,
): readonly PortClaim[] {
  const { endpoints, externalIPs, loadBalancerIPs, sourceRanges, externalLocal } = service;
  const isPublic = isPublicService(service);
  const isAtBoard = [...externalIPs, ...loadBalancerIPs].includes(boardAddress);
  // A listener for IPv6 would keep the Service's next pod with `hostNetwork` from starting on this board.
  const hostNetworkPorts = endpoints
    .filter(({ node, address }) => node !== undefined && !isPodAddress(address))
    .flatMap(({ ports }) => ports.map(({ port }) => port));
  return service.ports.flatMap(({ name, protocol, port, nodePort }) => {
    if (protocol === "SCTP" || (!isAtBoard && nodePort === undefined)) return [];
    const targets = endpoints
      .filter(({ isLocal, address }) => isLocal || address === boardAddress)
      .flatMap(({ address, ports }) =>
        ports.filter((each) => each.name === name).map((each) => ({ address, port: each.port })),
      );
    const answersAll = (isPublic || sourceRanges.length === 0) && (externalLocal ? targets : endpoints).length > 0;
    const toClaim = (port: number, address: string | undefined): PortClaim => {
      const isOpen = answersAll && !hostNetworkPorts.includes(port);
      return { subject, protocol, port, address, targets, isOpen, ...(isPublic && { isPublic }) };
    };
    const claims: PortClaim[] = [];
    if (isAtBoard) for (const address of [boardAddress, ...further]) claims.push(toClaim(port, address));
    if (nodePort !== undefined) claims.push(toClaim(nodePort, undefined));
    // A program that is the Service's own endpoint, such as a pod with `hostNetwork`, is no rival.
    const isOwn = (claim: PortClaim) =>
      targets.some((each) => each.address === boardAddress && each.port === claim.port);
    return claims.filter((claim) => !keptPorts.has(claim.port) && !isOwn(claim));
  });
}

export function hostPortClaims(uid: string, podAddress: string, ports: readonly HostPort[]): readonly PortClaim[] {
  return ports.flatMap((hostPort): readonly PortClaim[] => {
    const { protocol, port, podPort, isPublic } = hostPort;
    if (protocol === "SCTP") return [];
    const address = isOnAllAddresses(hostPort) ? undefined : hostPort.address;
    const targets = [{ address: podAddress, port: podPort }];
    return [
      { subject: { kind: "Pod", uid }, protocol, port, address, targets, isOpen: true, ...(isPublic && { isPublic }) },
    ];
  });
}

/** Removes the elements of claims without a grant, and adds those that exempt spared addresses. */
export function applyGrants(elements: Elements, claims: readonly PortClaim[], gate: PortGate): Elements {
  if (claims.length === 0) return elements;
  const granted = new Map(elements);
  for (const claim of claims) {
    const key = `${claim.protocol.toLowerCase()} . ${claim.port}`;
    const grant = gate.grantOf(claim);
    if (grant === undefined) {
      const maps = claim.address === undefined ? ["ports", "outer-ports"] : ["addresses", "outer-addresses", "guarded"];
      for (const map of maps)
        granted.delete(`${map} ${claim.address === undefined ? "" : `${claim.address} . `}${key}`);
      continue;
    }
    // The rules look up the address before the port alone, and `accept` ends them without forwarding.
    for (const address of grant.spared) {
      granted.set(`addresses ${address} . ${key}`, noMark);
      if (elements.has(`outer-ports ${key}`)) granted.set(`outer-addresses ${address} . ${key}`, noMark);
      granted.set(`pools ${noMark}`, "accept");
    }
  }
  return granted;
}
