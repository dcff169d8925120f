/**
 * Decides which boards this one reaches directly, from WireGuard's handshakes and counters, and what to publish.
 * Silence alone is no proof, as the peer may be off. A path counts as missing only if nothing has arrived since either
 * board got its present address, or if the peer itself reports missing paths.
 */
import type { PathReport, ReportingBoard } from "../render/relays.ts";

/** A peer as the tunnel and the Nodes show it now. */
export interface PathSight extends ReportingBoard {
  /** Identifies the path by the keys and endpoints of both boards. If this changes, the path counts as new. */
  readonly place: string;
  /** The time of the last handshake, in seconds since 1970; undefined before the first one. */
  readonly handshakeSeconds: number | undefined;
  readonly receivedBytes: number;
  /** Whether recent packets to the peer were not answered. */
  readonly isUnreachable: boolean;
  /** Whether a voter currently relays packets to the peer. */
  readonly isRelayed: boolean;
}

export interface PathState {
  readonly place: string;
  readonly sinceMs: number;
  readonly handshakeSeconds: number | undefined;
  readonly receivedBytes: number;
  /** When a packet or handshake last arrived, in monotonic time: the handshake's own time may jump with the clock. */
  readonly heardMs: number;
  /** Whether any packet has arrived over this path. */
  readonly hasWorked: boolean;
  /** The time of the first handshake since the path was last silent. */
  readonly worksSinceMs: number | undefined;
  readonly isSilent: boolean;
  readonly isMissing: boolean;
}

export type PathStates = ReadonlyMap<string, PathState>;

/** WireGuard makes a new handshake when it sends a packet, if the last one is 2 to 3 min old. */
const handshakeMsMax = 180_000;
/** WireGuard tries a first handshake three times within this time. */
const newPathMs = 15_000;
/** The minimum time between the two handshakes that a direct path needs before it is used again. */
const provenMs = 60_000;

export interface PathClock {
  readonly nowMs: number;
  /** Interval of the board's keep-alive packets. */
  readonly keepaliveMs: number;
}

export function judgePaths(known: PathStates, sights: readonly PathSight[], clock: PathClock): PathStates {
  return new Map(sights.map((sight) => [sight.node, judgePath(known.get(sight.node), sight, clock)]));
}

function judgePath(known: PathState | undefined, sight: PathSight, { nowMs, keepaliveMs }: PathClock): PathState {
  const { place, handshakeSeconds, receivedBytes, isRelayed } = sight;
  if (known?.place !== place) {
    return {
      place,
      sinceMs: nowMs,
      handshakeSeconds,
      receivedBytes,
      heardMs: nowMs,
      // An existing handshake means that the path worked before this process started.
      hasWorked: known === undefined && handshakeSeconds !== undefined,
      worksSinceMs: undefined,
      isSilent: handshakeSeconds === undefined,
      isMissing: isRelayed,
    };
  }
  const isNewHandshake = handshakeSeconds !== undefined && handshakeSeconds !== known.handshakeSeconds;
  const isHeard = isNewHandshake || (handshakeSeconds !== undefined && receivedBytes !== known.receivedBytes);
  const heardMs = isHeard ? nowMs : known.heardMs;
  const hasWorked = known.hasWorked || isHeard;
  const isSilent =
    handshakeSeconds === undefined ||
    hasSessionEnded({ heardMs }, { nowMs, keepaliveMs }) ||
    (sight.isUnreachable && !isRelayed);
  const worksSinceMs = isSilent ? undefined : (known.worksSinceMs ?? (isNewHandshake ? nowMs : undefined));
  const isProven = isNewHandshake && worksSinceMs !== undefined && nowMs - worksSinceMs >= provenMs;
  const lacksPaths = sight.relays.length > 0;
  const isDoubtful = lacksPaths ? isSilent || !hasWorked : isSilent && !hasWorked;
  return {
    ...known,
    handshakeSeconds,
    receivedBytes,
    heardMs,
    hasWorked,
    worksSinceMs,
    isSilent,
    isMissing: isRelayed ? !isProven : isDoubtful && nowMs - known.sinceMs >= newPathMs,
  };
}

/** Whether nothing has come from the peer for longer than a session of WireGuard lasts. */
export function hasSessionEnded({ heardMs }: Pick<PathState, "heardMs">, { nowMs, keepaliveMs }: PathClock): boolean {
  return nowMs - heardMs >= keepaliveMs + handshakeMsMax;
}

/** Whether the path is new and still waits for its first packet. */
export function awaitsFirstPacket(path: PathState | undefined, nowMs: number): boolean {
  return path !== undefined && !path.hasWorked && isNewPath(path, nowMs);
}

/** Whether the peer is silent at its current endpoint. The endpoint on its Node may then be better. */
export function isPathLost(path: PathState | undefined, nowMs: number): boolean {
  return path?.isSilent === true && !isNewPath(path, nowMs);
}

export interface PathReportRequest {
  readonly paths: PathStates;
  readonly sights: readonly PathSight[];
  /** This board, with the report that it has published. */
  readonly own: ReportingBoard;
  readonly voters: readonly string[];
  /** The voters that are not among `paths`, and that this board reaches. */
  readonly reachedVoters: readonly string[];
  readonly nowMs: number;
}

/** Computes the report to publish. Working relays keep their order, so that pairs of boards keep their relay. */
export function reportPaths({ paths, sights, own, voters, reachedVoters, nowMs }: PathReportRequest): PathReport {
  const missing = sights.filter(({ node }) => paths.get(node)?.isMissing);
  if (missing.length === 0) return { relays: [], relayed: [] };
  const works = (voter: string) => {
    const path = paths.get(voter);
    if (path === undefined) return reachedVoters.includes(voter);
    if (path.isMissing || !voters.includes(voter)) return false;
    return !path.isSilent || (own.relays.includes(voter) && isNewPath(path, nowMs));
  };
  const relays = Array.from(new Set([...own.relays, ...voters.toSorted()])).filter(works);
  return {
    // Keeps the old relays if no voter is reachable: the board's own link is down, which is temporary.
    relays: relays.length > 0 ? relays : own.relays,
    relayed: missing.flatMap(({ node, relays: theirs }) => (own.node < node && theirs.length > 0 ? [node] : [])).sort(),
  };
}

function isNewPath({ sinceMs }: PathState, nowMs: number): boolean {
  return nowMs - sinceMs < newPathMs;
}
