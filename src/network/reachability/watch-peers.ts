/**
 * Reads the tunnel's counters while packets are sent through it, and reports which boards are unreachable. On an idle
 * board it only reads one file from time to time.
 */
import { type Clock, delay, pulseMs, untilNext } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Logger } from "../../lib/logger.ts";
import { checkAgainMs, chooseProbes, judgePeers, type PeerCount, type PeerStates } from "./judge-peers.ts";

export interface WatchPeersOptions {
  /** Number of packets that were sent through the tunnel. */
  readonly packetsSent: () => number;
  readonly count: () => Promise<readonly PeerCount[]>;
  /** Whether the board answers a probe within a second. Never rejects. */
  readonly answers: (node: string) => Promise<boolean>;
  /** The longest interval between probes of an unreachable board. */
  readonly probeIntervalMsMax: number;
  /** Calls back with all unreachable boards whenever one is added or removed. */
  readonly onUnreachable: (nodes: ReadonlySet<string>) => void;
  /** The board has been unreachable for so long that its connections should be closed. */
  readonly onGivenUp: (node: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
}

const pauseMsMin = 100;

/** Runs until the signal aborts, and resolves when it has ended. */
export async function watchPeers(options: WatchPeersOptions, signal: AbortSignal): Promise<void> {
  const { clock, log } = options;
  let peers: PeerStates = new Map();
  let sent = -1;
  let dueMs = 0;
  let unreachable: ReadonlySet<string> = new Set();

  const ask = async (node: string) => {
    if (!(await options.answers(node))) return;
    const peer = peers.get(node);
    if (peer !== undefined) peers = new Map(peers).set(node, { ...peer, answers: true });
  };

  const look = async () => {
    const nowMs = clock.monotonicMs();
    const packets = options.packetsSent();
    if (packets === sent && nowMs < dueMs) return;
    sent = packets;
    const counts = await options.count();
    // Not earlier: a probe may have been answered meanwhile.
    const before = peers;
    const choice = chooseProbes(judgePeers(before, counts, nowMs), nowMs, options.probeIntervalMsMax);
    peers = choice.peers;
    dueMs = nowMs + (checkAgainMs(peers, nowMs) ?? Number.POSITIVE_INFINITY);
    for (const node of choice.ask) void ask(node);
    for (const { node, isGivenUp } of peers.values()) {
      if (isGivenUp && before.get(node)?.isGivenUp === false) options.onGivenUp(node);
    }
    reportChanges();
  };

  const reportChanges = () => {
    const now = new Set(Array.from(peers.values()).flatMap(({ node, isUnreachable }) => (isUnreachable ? [node] : [])));
    const changed = now.symmetricDifference(unreachable);
    if (changed.size === 0) return;
    for (const node of changed)
      log.info(now.has(node) ? "board is unreachable" : "board is reachable", { board: node });
    unreachable = now;
    options.onUnreachable(now);
  };

  while (!signal.aborted) {
    await look().catch((error: unknown) =>
      log.warn("cannot check which boards are reachable, will retry", { cause: messageOf(error) }),
    );
    const pauseMs = Math.min(untilNext(clock, pulseMs), Math.max(pauseMsMin, dueMs - clock.monotonicMs()));
    await delay(clock, pauseMs, signal).catch(() => {});
  }
}
