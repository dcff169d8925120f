/** Computes the arguments of one `wg set` from the tunnel's current peers and the desired ones. */
import { assert } from "#lib/assert.ts";
import { doorbellAddress, type TunnelPeer } from "../ports.ts";
import type { MeshPeer } from "./mesh.ts";

/** The keep-alive interval. The packets keep NAT mappings open, and let a board that comes back online reconnect first. */
export const defaultKeepaliveSeconds = 25;

/** What to do with a peer. */
export interface PeerOrder {
  /** The key that the peer uses, which may be its next one. */
  readonly publicKey: string;
  /** Zero for none. */
  readonly keepaliveSeconds: number;
  /** Whether to remove the peer and add it again, which ends its session. */
  readonly resets: boolean;
  /** Whether to send it an empty packet. */
  readonly greets: boolean;
  /** Whether its endpoint is the doorbell, because it must be called before it can be reached. */
  readonly ringsDoorbell: boolean;
  /** Whether its packets go directly, although the Nodes name a relay. */
  readonly bypassesRelay: boolean;
  /** Whether the endpoint on its Node is better than the one from which it was last heard. */
  readonly isLost: boolean;
}

export interface PeerOrders {
  readonly byNode: ReadonlyMap<string, PeerOrder>;
  /** The doorbell's address and port, if an order needs it. */
  readonly doorbell: string | undefined;
}

/** The peers with the keys and paths that their packets really use. */
export function withOrders(
  peers: readonly MeshPeer[],
  orders: PeerOrders["byNode"],
  held: ReadonlyMap<string, TunnelPeer> = new Map(),
): readonly MeshPeer[] {
  return peers.map((peer) => {
    const order = orders.get(peer.node);
    const keyed = withCurrentKey(peer, held, order?.publicKey);
    const { via: _, ...direct } = keyed;
    return order?.bypassesRelay ? direct : keyed;
  });
}

export function isDoorbell(endpoint: string | undefined): boolean {
  return endpoint?.startsWith(`${doorbellAddress}:`) === true;
}

export interface PeerMemory {
  /** The endpoint that each key's Node declared at the last change. */
  readonly declared: ReadonlyMap<string, string>;
  readonly orders: PeerOrders;
}

/**
 * Arguments after `wg set bramble-wg`; empty if nothing differs. Unchanged peers keep their session.
 *
 * WireGuard itself follows a peer to the address of its last packet, which may be that of a NAT router. So a declared
 * endpoint is set only for a new peer, for one that was at its previously declared endpoint, and for a lost one.
 */
export function renderPeerChanges(
  actual: readonly TunnelPeer[],
  nodes: readonly MeshPeer[],
  memory: PeerMemory,
): string[] {
  const held = new Map(actual.map((peer) => [peer.publicKey, peer]));
  const desired = withOrders(nodes, memory.orders.byNode, held);
  const wanted = new Set(desired.flatMap(({ publicKey, nextKey = "" }) => [publicKey, nextKey]));
  // A relayed peer may have no prefix. It stays a peer, so that its handshakes show when the direct path works.
  const routed = Map.groupBy(desired, ({ node, via }) => via ?? node);
  // Removals first, because a prefix may pass from one key to another.
  const removals = actual.filter(({ publicKey }) => !wanted.has(publicKey));
  return [
    ...removals.flatMap(({ publicKey }) => ["peer", publicKey, "remove"]),
    // Adds each announced next key without a prefix or endpoint, so that its handshake is accepted later.
    ...desired.flatMap(({ nextKey }) => (nextKey === undefined || held.has(nextKey) ? [] : ["peer", nextKey])),
    ...desired.flatMap((peer) => {
      const prefixes = (routed.get(peer.node) ?? []).map(({ podCidr }) => podCidr);
      return renderPeer(peer, held.get(peer.publicKey), prefixes, memory);
    }),
  ];
}

function renderPeer(
  peer: MeshPeer,
  before: TunnelPeer | undefined,
  prefixes: readonly string[],
  memory: PeerMemory,
): string[] {
  const { publicKey } = peer;
  const order = memory.orders.byNode.get(peer.node);
  assert(order !== undefined, "every peer has an order");
  const removal = order.resets && before !== undefined ? ["peer", publicKey, "remove"] : [];
  const current = order.resets ? undefined : before;
  const change: string[] = [];
  const endpoint = order.ringsDoorbell ? memory.orders.doorbell : chooseEndpoint(peer, before, order, memory);
  if (endpoint !== undefined && endpoint !== current?.endpoint) change.push("endpoint", endpoint);
  const isSame = current !== undefined && current.allowedIps.toSorted().join() === prefixes.toSorted().join();
  if (!isSame) change.push("allowed-ips", prefixes.join());
  const [former, wanted] = [current?.keepaliveSeconds ?? 0, order.keepaliveSeconds];
  // Switches the keep-alive off first. Otherwise WireGuard would wait for the old, longer interval to end.
  if (!order.greets && former > wanted && wanted > 0) change.push("persistent-keepalive", "0", "peer", publicKey);
  if (!order.greets && former !== wanted) change.push("persistent-keepalive", String(wanted));
  const greeting = order.greets ? renderKeepalives(publicKey, wanted) : [];
  return [...removal, ...(change.length === 0 ? [] : ["peer", publicKey, ...change]), ...greeting];
}

function chooseEndpoint(
  { publicKey, endpoint }: MeshPeer,
  held: TunnelPeer | undefined,
  { isLost }: PeerOrder,
  { declared }: PeerMemory,
): string | undefined {
  const current = isDoorbell(held?.endpoint) ? undefined : held?.endpoint;
  const isStale = current === undefined || current === declared.get(publicKey) || isLost;
  return isStale ? (endpoint ?? current) : current;
}

/**
 * Switches to a peer's next key if that has the newer handshake. This works even without a link to a voter. The end of a
 * session clears that handshake, so the switch also stays if the next key is `usedKey`.
 */
export function withCurrentKey(
  peer: MeshPeer,
  held: ReadonlyMap<string, TunnelPeer>,
  usedKey: string | undefined,
): MeshPeer {
  const { publicKey, nextKey } = peer;
  if (nextKey === undefined) return peer;
  const [former = 0, latest = 0] = [publicKey, nextKey].map((key) => held.get(key)?.handshakeSeconds);
  return latest > former || nextKey === usedKey ? { ...peer, publicKey: nextKey, nextKey: publicKey } : peer;
}

/**
 * Returns `wg set` arguments that switch the keep-alive off and on, which sends the peer an empty packet. The peer
 * learns from it the board's current address, and that the path works.
 */
export function renderKeepalives(publicKey: string, keepaliveSeconds: number): string[] {
  const steps = keepaliveSeconds === 0 ? [0, defaultKeepaliveSeconds, 0] : [0, keepaliveSeconds];
  return steps.flatMap((seconds) => ["peer", publicKey, "persistent-keepalive", String(seconds)]);
}
