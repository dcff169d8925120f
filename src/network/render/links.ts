/** The board's bridge and its routes to the other boards' pods, as lines of `ip -batch`. */
import { addressAt, parsePrefix } from "#lib/ipv4.ts";
import { bridgeName, mtuBytes, type Route, tunnelName } from "../ports.ts";
import type { MeshPeer } from "./mesh.ts";

/**
 * The first address of the board's prefix: the bridge's address and the pods' gateway. Throws if `podCidr` is not a
 * prefix.
 */
export function gatewayOf(podCidr: string): { readonly address: string; readonly bits: number } {
  const prefix = parsePrefix(podCidr);
  if (prefix === undefined) throw new Error(`not a prefix: ${podCidr}`);
  return { address: addressAt(prefix, 1), bits: prefix.bits };
}

/** Creates the bridge, or gives an existing one its address. `actual` is undefined if there is no bridge. */
export function renderBridge(actual: readonly string[] | undefined, podCidr: string): string[] {
  const { address, bits } = gatewayOf(podCidr);
  const wanted = `${address}/${bits}`;
  const lines: string[] = [];
  if (actual === undefined) {
    // Sets a fixed MAC address. Otherwise the bridge takes the lowest one of its ports, and the pods' ARP entries go
    // stale.
    lines.push(
      `link add ${bridgeName} address ${hardwareAddress(address)} mtu ${mtuBytes} type bridge forward_delay 0`,
    );
  }
  for (const stale of (actual ?? []).filter((each) => each !== wanted)) {
    lines.push(`address del ${stale} dev ${bridgeName}`);
  }
  if (!actual?.includes(wanted)) {
    lines.push(`address add ${wanted} dev ${bridgeName}`, `link set ${bridgeName} up`);
  }
  return lines;
}

/** Sets the bridge up and restores the route to its pods, if that route is missing. */
export function renderBridgeUp(actual: readonly Route[], podCidr: string): string[] {
  if (actual.some(({ prefix }) => prefix === podCidr)) return [];
  return [`link set ${bridgeName} up`, `route replace ${podCidr} dev ${bridgeName} src ${gatewayOf(podCidr).address}`];
}

export interface RoutedPeer extends Pick<MeshPeer, "podCidr"> {
  /** The MTU of the path to the peer. */
  readonly mtu: number;
}

/**
 * Routes through the tunnel. Their source is the bridge's address, so that peers can answer the board itself. Pods learn a
 * smaller MTU from this board, when they send a packet that is too large for the route.
 */
export function renderRoutes(actual: readonly Route[], peers: readonly RoutedPeer[], podCidr: string): string[] {
  const source = gatewayOf(podCidr).address;
  const wanted = new Set(peers.map((peer) => peer.podCidr));
  const held = new Map(actual.map((route) => [route.prefix, `${route.source} ${route.mtu ?? mtuBytes}`]));
  return [
    ...actual.filter(({ prefix }) => !wanted.has(prefix)).map(({ prefix }) => `route del ${prefix} dev ${tunnelName}`),
    ...peers
      .filter((peer) => held.get(peer.podCidr) !== `${source} ${peer.mtu}`)
      .map(({ podCidr: prefix, mtu }) => {
        const smaller = mtu < mtuBytes ? ` mtu ${mtu}` : "";
        return `route replace ${prefix} dev ${tunnelName} src ${source}${smaller}`;
      }),
  ];
}

/**
 * The route of the board's own processes to Services. A board without a default route needs it. On any board, packets
 * to addresses without a Service end at the bridge and do not leave the fleet.
 */
export function renderServiceRoute(actual: readonly Route[], serviceCidr: string, podCidr: string): string[] {
  const source = gatewayOf(podCidr).address;
  const isThere = actual.some((route) => route.prefix === serviceCidr && route.source === source);
  return isThere ? [] : [`route replace ${serviceCidr} dev ${bridgeName} src ${source}`];
}

/**
 * Derives a MAC address: `0a:b0` followed by the IPv4 address. When an IP address passes to another pod, the MAC
 * address stays the same, so ARP entries stay valid.
 */
export function hardwareAddress(address: string): string {
  const octets = address.split(".").map((octet) => Number(octet).toString(16).padStart(2, "0"));
  return ["0a", "b0", ...octets].join(":");
}
