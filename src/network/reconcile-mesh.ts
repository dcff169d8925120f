/** Changes the kernel's bridge, tunnel, routes and rules where they differ from the planned mesh. */
import { bridgeName, type InterfaceAddress, type Links, type Tunnel, type TunnelPeer, tunnelName } from "./ports.ts";
import { renderBridge, renderBridgeUp, renderRoutes, renderServiceRoute } from "./render/links.ts";
import type { MeshPeer } from "./render/mesh.ts";
import { pathMtu } from "./render/path-mtu.ts";
import { isDoorbell, type PeerOrders, renderPeerChanges } from "./render/peer-changes.ts";
import { hasOtherRoutingRules, renderRoutingRules } from "./render/routing-rules.ts";

/** Lets packets to `ranges` skip the routing rules of other programs. Returns whether there are such rules. */
export async function reconcileRoutingRules(links: Links, ranges: readonly string[]): Promise<boolean> {
  const actual = await links.routingRules();
  const hasOthers = hasOtherRoutingRules(actual);
  const changes = renderRoutingRules(actual, hasOthers ? ranges : []);
  if (changes.length > 0) await links.batch(changes);
  return hasOthers;
}

/** Brings the bridge and its routes up to date. Returns the board's addresses, and whether anything had to change. */
export async function reconcileBridge(
  links: Links,
  { podCidr, serviceCidr }: { readonly podCidr: string; readonly serviceCidr: string },
): Promise<{ readonly addresses: readonly InterfaceAddress[]; readonly wasChanged: boolean }> {
  const addresses = await links.addresses();
  const ofBridge = addresses.filter(({ link }) => link === bridgeName).map(({ address, bits }) => `${address}/${bits}`);
  const bridgeChanges = renderBridge(ofBridge.length > 0 ? ofBridge : await links.addressesOf(bridgeName), podCidr);
  if (bridgeChanges.length > 0) await links.batch(bridgeChanges);
  const routes = await links.routesVia(bridgeName);
  const routeChanges = [...renderBridgeUp(routes, podCidr), ...renderServiceRoute(routes, serviceCidr, podCidr)];
  if (routeChanges.length > 0) await links.batch(routeChanges);
  return { addresses, wasChanged: bridgeChanges.length + routeChanges.length > 0 };
}

export interface TunnelRequest {
  readonly podCidr: string;
  readonly peers: readonly MeshPeer[];
  readonly addresses: readonly InterfaceAddress[];
  /** The peers' endpoints by public key, from their Nodes at the last check. Updated in place. */
  readonly declared: Map<string, string>;
  /** Decides on the changes of the peers, given the present ones. */
  readonly steer: (actual: readonly TunnelPeer[]) => Promise<PeerOrders>;
  /** MTU limits by node, for paths that drop large packets. */
  readonly mtuLimits: ReadonlyMap<string, number>;
}

/**
 * Updates the tunnel's peers and routes, and returns the routes' MTUs by node. Call it after `reconcileBridge`: a route's
 * source must be a local address.
 */
export async function reconcileTunnel(
  tunnel: Tunnel,
  links: Links,
  request: TunnelRequest,
): Promise<ReadonlyMap<string, number>> {
  const { podCidr, peers, addresses, declared, mtuLimits } = request;
  let actualPeers = await tunnel.peers();
  const routes = actualPeers === undefined ? [] : await links.routesVia(tunnelName);
  // Open the tunnel if it is missing, or if it has no routes, which shows that it is down.
  if (actualPeers === undefined || (routes.length === 0 && peers.length > 0)) await tunnel.open();
  if (actualPeers === undefined) declared.clear();
  actualPeers ??= (await tunnel.peers()) ?? [];
  const peerChanges = renderPeerChanges(actualPeers, peers, { declared, orders: await request.steer(actualPeers) });
  if (peerChanges.length > 0) await tunnel.set(peerChanges);
  declared.clear();
  for (const { publicKey, endpoint } of peers) if (endpoint !== undefined) declared.set(publicKey, endpoint);

  const endpoints = new Map(actualPeers.map(({ publicKey, endpoint }) => [publicKey, endpoint]));
  const sized = peers.map((peer) => {
    const endpoint = peer.via === undefined ? (endpoints.get(peer.publicKey) ?? peer.endpoint) : undefined;
    const expected = pathMtu(isDoorbell(endpoint) ? undefined : endpoint, addresses);
    return { ...peer, mtu: Math.min(expected, mtuLimits.get(peer.via ?? peer.node) ?? expected) };
  });
  const routeChanges = renderRoutes(routes, sized, podCidr);
  if (routeChanges.length > 0) await links.batch(routeChanges);
  return new Map(sized.map(({ node, mtu }) => [node, mtu]));
}
