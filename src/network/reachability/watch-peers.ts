/**
 * Reads the tunnel's counters while packets are sent through it, and reports which boards are unreachable. On an idle
 * board it only reads one file from time to time.
 */
import { type Clock, msUntilNextInterval, pulseMs } from "#lib/clock.ts";
import { UsageError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import type { Part } from "#lib/parts/part-loop.ts";
import { checkAgainMs, chooseProbes, judgePeers, type PeerCount, type PeerStates } from "./judge-peers.ts";

export interface WatchPeersOptions {
  /** Number of packets that were sent through the tunnel. */
  readonly packetsSent: () => number;
  /** The counters of the boards with a direct path. */
  readonly count: () => Promise<readonly PeerCount[]>;
  /** The boards whose packets a board relays. The tunnel counts those as its own, so they share its state. */
  readonly relayedBy: (node: string) => readonly string[];
  /** Whether the board answers a probe within a second. Never rejects. */
  readonly answers: (node: string) => Promise<boolean>;
  /** The usual interval between probes of an unreachable board. */
  readonly probeIntervalMsMax: number;
  /** Calls back with all unreachable boards whenever one is added or removed. */
  readonly onUnreachable: (nodes: ReadonlySet<string>) => void;
  /** Called when a board has been unreachable for so long that its connections should be closed. */
  readonly onGivenUp: (node: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

const pauseMsMin = 100;
/** For this long after a packet, the counters are read twice per `pulseMs`. */
const busyMs = 5_000;

export function peersPart(options: WatchPeersOptions): Part {
  const { clock, log } = options;
  let peers: PeerStates = new Map();
  let sent = -1;
  let dueMs = 0;
  let busyUntilMs = 0;
  let unreachable: ReadonlySet<string> = new Set();

  const withUnsent = unsentCounter();

  const probePeer = async (node: string) => {
    const isAlive = peers.get(node)?.silentSinceMs === undefined;
    const answers = await options.answers(node);
    const peer = peers.get(node);
    // Only a board that has just sent packets shows that it drops probes.
    if (peer !== undefined && (answers || isAlive)) peers = new Map(peers).set(node, { ...peer, answers });
  };

  const check = async () => {
    const nowMs = clock.monotonicMs();
    const packets = options.packetsSent();
    if (packets === sent && nowMs < dueMs) return;
    if (packets !== sent) busyUntilMs = nowMs + busyMs;
    const counts = withUnsent(await options.count(), packets !== sent, peers);
    sent = packets;
    // Reads `peers` only after the await, because a probe may have been answered meanwhile.
    const before = peers;
    const choice = chooseProbes(judgePeers(before, counts, nowMs), nowMs, options.probeIntervalMsMax);
    peers = choice.peers;
    dueMs = nowMs + (checkAgainMs(peers, nowMs) ?? Number.POSITIVE_INFINITY);
    for (const node of choice.ask) void probePeer(node);
    for (const { node, isGivenUp } of peers.values()) {
      if (!isGivenUp || before.get(node)?.isGivenUp !== false) continue;
      for (const each of [node, ...options.relayedBy(node)]) options.onGivenUp(each);
    }
    reportChanges();
  };

  const reportChanges = () => {
    const silent = Array.from(peers.values()).filter(({ isUnreachable }) => isUnreachable);
    const now = new Set(silent.flatMap(({ node }) => [node, ...options.relayedBy(node)]));
    const changed = now.symmetricDifference(unreachable);
    if (changed.size === 0) return;
    for (const node of changed)
      log.info(now.has(node) ? "board is unreachable" : "board is reachable", { board: node });
    unreachable = now;
    options.onUnreachable(now);
  };

  return {
    name: "peers",
    failure: {
      reason: "PeersNotWatched",
      message:
        "Services keep sending connections to boards that are lost, because the tunnel's counters cannot be read",
      remedy: "see bramble doctor on the board",
      condition: "Degraded",
    },
    // Another part reports a missing program.
    isReportedElsewhere: (error) => error instanceof UsageError,
    // No time limit is needed: the only command that this part runs has its own timeout.
    reconcileMsMax: Number.POSITIVE_INFINITY,
    async reconcile() {
      await check();
      const nowMs = clock.monotonicMs();
      const everyMs = nowMs < busyUntilMs ? pulseMs / 2 : pulseMs;
      return { againMs: Math.min(msUntilNextInterval(clock, everyMs), Math.max(pauseMsMin, dueMs - nowMs)) };
    },
  };
}

/**
 * How many checks in a row must find unsent packets before one peer is probed, and before all are. The kernel sometimes
 * sends a packet that belongs to no peer, and packets also stay unsent while they wait for the handshake of a dead board.
 */
const unsentChecksMin = { one: 3, all: 5 };
const unsentPacketBytes = 100;

/**
 * Returns a function that adds blocked packets to the peers' sent bytes: wireguard-go does not count packets that the
 * local firewall or routes refuse. If not even a probe leaves the tunnel, all peers are probed; silent ones are unreachable.
 */
function unsentCounter(): (
  counts: readonly PeerCount[],
  hasNewPackets: boolean,
  peers: PeerStates,
) => readonly PeerCount[] {
  let before = -1;
  let checks = 0;
  let unsent = new Map<string, number>();
  return (counts, hasNewPackets, peers) => {
    const total = counts.reduce((sum, { sentBytes }) => sum + sentBytes, 0);
    if (total !== before) checks = 0;
    else if (hasNewPackets) checks += 1;
    before = total;
    const answering = counts.filter(({ node }) => peers.get(node)?.silentSinceMs === undefined);
    const [busiest] = answering.sort((one, other) => other.receivedBytes - one.receivedBytes);
    const isBlamed = (node: string) =>
      hasNewPackets && (checks >= unsentChecksMin.all || (checks === unsentChecksMin.one && node === busiest?.node));
    unsent = new Map(
      counts.map(({ node }) => [node, (unsent.get(node) ?? 0) + (isBlamed(node) ? unsentPacketBytes : 0)]),
    );
    return counts.map((count) => ({ ...count, sentBytes: count.sentBytes + (unsent.get(count.node) ?? 0) }));
  };
}
