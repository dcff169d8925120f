/** Changes the kernel's tunnel, links, routes and rules where they differ from the planned mesh. */
import type { BoardMeshOptions, BoardMeshPorts } from "./board-mesh.ts";
import { bridgeName, type TunnelPeer, tunnelName } from "./ports.ts";
import { renderBridge, renderRoutes, renderServiceRoute } from "./render/links.ts";
import type { Mesh } from "./render/mesh.ts";
import { pathMtu } from "./render/path-mtu.ts";
import { renderPeerChanges } from "./render/peer-changes.ts";
import { type RuleTableRequest, renderRuleTable } from "./render/rule-table.ts";

/** Returns the tunnel's peers as they were before. */
export async function reconcileMesh(
  { tunnel, links, ruleTable, log }: BoardMeshPorts,
  { podCidrFleet, serviceCidr, keepaliveSeconds }: BoardMeshOptions,
  { peers }: Mesh,
  { podCidr, api, dns }: Omit<RuleTableRequest, "flatCidrs">,
  { declared, isLost }: { readonly declared: Map<string, string>; readonly isLost: (node: string) => boolean },
): Promise<readonly TunnelPeer[]> {
  let actualPeers = await tunnel.peers();
  if (actualPeers === undefined) {
    log.warn("the WireGuard interface is gone, recreating it", { interface: tunnelName });
    await tunnel.open();
    declared.clear();
    actualPeers = (await tunnel.peers()) ?? [];
  }
  const peerChanges = renderPeerChanges(actualPeers, peers, { declared, isLost, keepaliveSeconds });
  if (peerChanges.length > 0) await tunnel.set(peerChanges);
  declared.clear();
  for (const { publicKey, endpoint } of peers) if (endpoint !== undefined) declared.set(publicKey, endpoint);

  const addresses = await links.addresses();
  const ofBridge = addresses.filter(({ link }) => link === bridgeName).map(({ address, bits }) => `${address}/${bits}`);
  const bridgeChanges = renderBridge(ofBridge.length > 0 ? ofBridge : await links.addressesOf(bridgeName), podCidr);
  if (bridgeChanges.length > 0) await links.batch(bridgeChanges);
  // After the bridge, because a route's source must be an address of the board.
  const endpoints = new Map(actualPeers.map(({ publicKey, endpoint }) => [publicKey, endpoint]));
  const sized = peers.map((peer) => {
    const endpoint = peer.via === undefined ? (endpoints.get(peer.publicKey) ?? peer.endpoint) : undefined;
    return { ...peer, mtu: pathMtu(endpoint, addresses) };
  });
  const routeChanges = renderRoutes(await links.routesVia(tunnelName), sized, podCidr);
  if (routeChanges.length > 0) await links.batch(routeChanges);

  const serviceRoute = renderServiceRoute(await links.routesVia(bridgeName), serviceCidr, podCidr);
  if (serviceRoute.length > 0) await links.batch(serviceRoute);

  await ruleTable.ensure(renderRuleTable({ podCidr, flatCidrs: [podCidrFleet, serviceCidr], api, dns }));
  await links.forwardPackets();
  return actualPeers;
}
