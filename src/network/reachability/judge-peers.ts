/**
 * Decides which boards are reachable, from the tunnel's counters. A board that gets packets and sends none is probed.
 * If it does not answer the probe either, it counts as unreachable. Any packet from it makes it reachable again.
 */

/** The tunnel's counters for one board. */
export interface PeerCount {
  readonly node: string;
  /** Whether the tunnel knows the board's address. A board behind NAT must send the first packet. */
  readonly hasEndpoint: boolean;
  readonly sentBytes: number;
  readonly receivedBytes: number;
}

export interface PeerState extends PeerCount {
  /** Since when packets have been sent to the peer without any coming back. */
  readonly silentSinceMs: number | undefined;
  /** Whether the peer answers probes; undefined before the first one. Some firewalls drop probes. */
  readonly answers: boolean | undefined;
  /** Whether more than a handshake has just been exchanged with it. */
  readonly isUsed: boolean;
  /** The earliest time of the next probe. */
  readonly probeAgainMs: number;
  readonly isUnreachable: boolean;
  /** Unreachable for so long that its connections are closed. */
  readonly isGivenUp: boolean;
}

export type PeerStates = ReadonlyMap<string, PeerState>;

/** The size of a keep-alive packet, which needs no answer. */
const keepaliveBytes = 32;
/** The size of a handshake and its first keep-alive. */
const handshakeBytes = 180;
const doubtMs = 1_000;
/** The allowed silence of a peer that never answers probes. WireGuard itself answers data within 10 s. */
const doubtWithoutAnswersMs = 15_000;
/** The silence after which a peer's connections are closed. They survive shorter interruptions. */
const giveUpMs = 20_000;
/** After a long silence, the pause between probes is a tenth of it, up to this multiple of the usual one. */
const longPauseFactor = 24;
/** Interval of probes to a board whose firewall may drop them. */
const learnAgainMs = 600_000;

export function judgePeers(known: PeerStates, counts: readonly PeerCount[], nowMs: number): PeerStates {
  return new Map(counts.map((count) => [count.node, judgePeer(known.get(count.node), count, nowMs)]));
}

function judgePeer(before: PeerState | undefined, count: PeerCount, nowMs: number): PeerState {
  if (before === undefined) {
    const fresh = { silentSinceMs: undefined, answers: undefined, isUsed: false, probeAgainMs: 0, isGivenUp: false };
    return { ...count, ...fresh, isUnreachable: !count.hasEndpoint };
  }
  // The reset of a peer or of the tunnel clears the counters, and is no sign of life.
  const isReset = count.receivedBytes < before.receivedBytes || count.sentBytes < before.sentBytes;
  const known = isReset ? { ...before, sentBytes: 0, receivedBytes: 0 } : before;
  if (count.receivedBytes > known.receivedBytes) {
    const isUsed = count.sentBytes - known.sentBytes > handshakeBytes;
    return { ...known, ...count, isUsed, silentSinceMs: undefined, isUnreachable: false, isGivenUp: false };
  }
  const hasSentData = count.sentBytes - known.sentBytes > keepaliveBytes;
  const silentSinceMs = known.silentSinceMs ?? (hasSentData ? nowMs : undefined);
  const silentMs = silentSinceMs === undefined ? 0 : nowMs - silentSinceMs;
  return {
    ...known,
    ...count,
    isUsed: false,
    silentSinceMs,
    // Probes a newly silent peer at once, whenever the last probe was: it may just have had nothing to send.
    probeAgainMs: known.silentSinceMs === undefined && silentSinceMs !== undefined ? nowMs : known.probeAgainMs,
    isUnreachable: !count.hasEndpoint || known.isUnreachable || silentMs >= allowedSilenceMs(known),
    isGivenUp: known.isGivenUp || silentMs >= giveUpMs,
  };
}

/** For how long a peer may be silent before it counts as unreachable. */
function allowedSilenceMs({ answers }: PeerState): number {
  return answers === false ? doubtWithoutAnswersMs : doubtMs;
}

/**
 * Returns the boards to probe now, and the new state. Unreachable boards are probed less and less often: every
 * `probeIntervalMsMax`, and after a long time still less. Others are probed to learn whether they answer probes at all.
 */
export function chooseProbes(
  peers: PeerStates,
  nowMs: number,
  probeIntervalMsMax: number,
): { readonly ask: readonly string[]; readonly peers: PeerStates } {
  const due = Array.from(peers.values()).filter((peer) => {
    const { hasEndpoint, silentSinceMs, probeAgainMs } = peer;
    return hasEndpoint && nowMs >= probeAgainMs && (silentSinceMs !== undefined || needsLearning(peer));
  });
  const asked = due.map((peer): [string, PeerState] => {
    const pauseMs =
      peer.silentSinceMs === undefined ? learnAgainMs : silentPauseMs(nowMs - peer.silentSinceMs, probeIntervalMsMax);
    return [peer.node, { ...peer, probeAgainMs: nowMs + pauseMs }];
  });
  return { ask: due.map(({ node }) => node), peers: new Map([...peers, ...asked]) };
}

/** The first probe does not wait for use: a board that died just then would pass for one that drops probes. */
function needsLearning({ answers, receivedBytes, isUsed }: PeerState): boolean {
  return answers === undefined ? receivedBytes > 0 : !answers && isUsed;
}

/** A board that returns greets its peers, so nobody needs to ask for it often. */
function silentPauseMs(silentMs: number, usualMs: number): number {
  return Math.min(silentMs, Math.max(usualMs, silentMs / 10), usualMs * longPauseFactor);
}

/** The check interval for a silent board. It allows three probes before the board is unreachable, as some may be lost. */
const doubtfulMs = 250;
const absentMs = 1_000;
const givenUpMs = 10_000;

/**
 * When to read the counters again if no packets are sent. Only needed while a board is silent, or has never sent a
 * packet.
 */
export function checkAgainMs(peers: PeerStates, nowMs: number): number | undefined {
  const pauses = Array.from(peers.values()).flatMap((peer) => {
    const { hasEndpoint, silentSinceMs, isUnreachable, isGivenUp } = peer;
    if (!hasEndpoint) return [givenUpMs];
    if (silentSinceMs === undefined) return [];
    if (isUnreachable) return isGivenUp ? givenUpMs : absentMs;
    const leftMs = silentSinceMs + allowedSilenceMs(peer) - nowMs;
    return peer.answers === false ? leftMs : Math.min(doubtfulMs, leftMs);
  });
  return pauses.length === 0 ? undefined : Math.min(...pauses);
}
