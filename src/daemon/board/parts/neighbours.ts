/**
 * Monitors the network paths to other boards. Services skip endpoints on unreachable boards, a tunnel without traffic
 * is reported, and the MTU is lowered on a path that loses large packets.
 */

import { describeWay } from "#api/link-way.ts";
import { hostOf } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import type { Latest } from "#lib/feed.ts";
import { isPrivate } from "#lib/ipv4.ts";
import type { Fault } from "#lib/parts/fault.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import type { NodeTraffic } from "#network/board-mesh.ts";
import type { BoardNetwork } from "#network/board-network.ts";
import { tunnelName } from "#network/ports.ts";
import { judgeTunnel, type TunnelObservation } from "#network/reachability/judge-tunnel.ts";
import { pathMtuPart } from "#network/reachability/path-mtu-part.ts";
import { peersPart } from "#network/reachability/watch-peers.ts";
import { gatewayOf } from "#network/render/links.ts";
import { type BoardPartContext, combineParts, type RunningPart, startLoop } from "#platform/board/board-part.ts";
import { type SliceVoter, votersOfSlice } from "#platform/board/read-slice.ts";
import { isReachable } from "#platform/host/network/is-reachable.ts";
import { canCarryPacket } from "#platform/host/network/network-probes.ts";
import { packetsSent } from "#platform/host/network/packets-sent.ts";

const checkMs = 10_000;
/** The check interval on a metered link: longer than the board needs to notice a lost connection to its voter. */
const meteredCheckMs = 120_000;
/** The longest pause between probes of a board that has just become unreachable. */
const probeIntervalMsMax = { usual: 25_000, metered: 600_000 };
/** The number of non-voter boards that are probed to check whether the tunnel works at all. */
const sampleSize = 3;

type Context = BoardPartContext<{ readonly unreachable: Latest<ReadonlySet<string>> }>;

/** The latest traffic counters of the WireGuard tunnel, by node name. */
type Counters = Map<string, NodeTraffic>;

export function startNeighbours(context: Context, network: BoardNetwork): RunningPart {
  const { services, isConnected, clock, log } = context;
  const counters: Counters = new Map();
  const peers = peersPart({
    packetsSent: () => packetsSent(tunnelName),
    async count() {
      const traffic = await network.traffic();
      counters.clear();
      for (const each of traffic) counters.set(each.node, each);
      return listRelayedBy(undefined, counters).map((each) => ({ ...each, hasEndpoint: each.endpoint !== undefined }));
    },
    relayedBy: (relay) => listRelayedBy(relay, counters).map(({ node }) => node),
    answers: (node) => isPeerReachable(counters.get(node)),
    probeIntervalMsMax: context.board.telemetry.metered ? probeIntervalMsMax.metered : probeIntervalMsMax.usual,
    onUnreachable(nodes) {
      services.unreachable.send(nodes);
      network.setUnreachable(nodes);
    },
    onGivenUp(node) {
      network.giveUp(node).catch((error: unknown) => {
        log.warn("cannot close connections to an unreachable board", { board: node, cause: messageOf(error) });
      });
    },
    clock,
    log,
  });
  const tunnel = startLoop(tunnelPart(context, counters), context);
  services.unreachable.subscribe(() => tunnel.wake());
  isConnected.subscribe(() => tunnel.wake());
  return combineParts(startLoop(peers, context), tunnel, startLoop(mtuPart(context, network, counters), context));
}

/** Without a relay, lists the boards with a direct path. */
function listRelayedBy(relay: string | undefined, counters: Counters): readonly NodeTraffic[] {
  return Array.from(counters.values()).filter(({ via }) => via === relay);
}

async function isPeerReachable(peer: NodeTraffic | undefined): Promise<boolean> {
  return peer !== undefined && isReachable(gatewayOf(peer.podCidr).address);
}

const tunnelNotChecked: Fault = {
  reason: "TunnelNotChecked",
  message: "the WireGuard tunnel cannot be checked",
  remedy: "see journalctl -u bramble on the board",
  condition: "Degraded",
};

function tunnelPart(context: Context, counters: Counters): Part {
  const { board, lacksLeader, services, isConnected, clock } = context;
  const { metered } = board.telemetry;
  let asked: ReadonlySet<string> | undefined;
  let askedWith: string | undefined;
  let suspectSinceMs: number | undefined;
  return {
    name: "tunnel",
    failure: tunnelNotChecked,
    async reconcile() {
      const sinceMs = suspectSinceMs ?? clock.monotonicMs();
      suspectSinceMs = undefined;
      const fallback = findFallback(context);
      if ((services.unreachable.value.size === 0 && fallback === undefined) || !isConnected.value) return {};
      const sight = { ...observeTunnel(context, counters), fallback };
      const fault = judgeTunnel(sight);
      // Sends probes, because a board's reachability is only updated when packets are sent to it.
      const suspects = fault === undefined ? sight.voters : [...sight.voters, ...sight.others];
      // A site that has opened the link's port may have opened that of the tunnel too.
      if (asked !== sight.unreachable || askedWith !== fallback || (fault !== undefined && !metered))
        for (const node of suspects) void isPeerReachable(counters.get(node));
      asked = sight.unreachable;
      askedWith = fallback;
      if (fault === undefined) return {};
      const againMs = metered ? meteredCheckMs : checkMs / 2;
      // Report no fault without a leader. A voter always reaches itself, so only a leader proves that others run.
      if (lacksLeader()) return { againMs };
      suspectSinceMs = sinceMs;
      return { faults: metered && clock.monotonicMs() - sinceMs < meteredCheckMs ? [] : [fault], againMs };
    },
  };
}

/** A board that needs another way to its voter probably has no tunnel either, so it finds out before a pod does. */
function findFallback({ link }: Context): string | undefined {
  const way = link.home?.way;
  return way === undefined || way.kind === "mqttPort" ? undefined : describeWay(way);
}

function observeTunnel({ board, desired, services }: Context, counters: Counters): TunnelObservation {
  const { identity, telemetry } = board;
  const voters = votersOfSlice(desired.slice.value.objects).filter(({ node }) => counters.has(node));
  const names = voters.map(({ node }) => node);
  const others = [...counters.keys()].filter((node) => !names.includes(node));
  const isExpected = ({ node, address }: SliceVoter) =>
    counters.get(node)?.handshakeSeconds !== undefined ||
    (identity.sharedBroker === undefined && isPrivate(hostOf(address)));
  return {
    voters: names,
    others: others.sort().slice(0, sampleSize),
    unreachable: services.unreachable.value,
    isPathExpected: voters.some(isExpected),
    isMetered: telemetry.metered,
    port: identity.ports.wireguard,
  };
}

function mtuPart({ board, services, reporter, clock, log }: Context, network: BoardNetwork, counters: Counters): Part {
  return pathMtuPart({
    clock,
    everyMs: board.telemetry.metered ? meteredCheckMs : checkMs,
    // A relay checks its own paths, and tells pods of a packet that is too large for them.
    peers: () => listRelayedBy(undefined, counters).filter(({ node }) => !services.unreachable.value.has(node)),
    async carries(node, bytes) {
      const peer = counters.get(node);
      return peer !== undefined && canCarryPacket(gatewayOf(peer.podCidr).address, bytes);
    },
    limit: network.limitMtu,
    onLimited(node, mtu) {
      const message = `tunnel: the path to ${node} loses large packets, so pods' packets there now have at most ${mtu} bytes; look for a VPN, bridge or mesh Wi-Fi with a small MTU`;
      log.warn("the path to a board loses large packets, sending smaller ones", { board: node, mtu });
      reporter.events.recordForSubject(reporter.ownNode, "Warning", "SmallPathMtu", message);
    },
  });
}
