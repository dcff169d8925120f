/**
 * Decides the path between two boards from their Nodes, without a packet between them. Both must come to the same result,
 * because WireGuard accepts a board's packets from one peer only.
 */
import { isSameLan, lists, nameLan, type Place } from "#api/board-place.ts";

export interface PathEnd {
  readonly node: string;
  /** Undefined if its Node has none that can be read. The direct path is tried then. */
  readonly place: Place | undefined;
  readonly endpoint: string | undefined;
  /** The value of its site label. */
  readonly site: string | undefined;
  readonly isVoter: boolean;
  /** Whether it is a voter that the fleet has lost. */
  readonly isOffline: boolean;
  /** Whether it is a voter that does not answer the board that plans, while another one does. */
  readonly isSilent: boolean;
}

/** A path that is silent while it is not used, as one of its two boards sees it. */
export interface QuietPath {
  readonly isVoter: boolean;
  readonly isOffline: boolean;
  /** The name of the peer's LAN, unless this board is known to reach it. */
  readonly newLan: string | undefined;
  /** Which of the two is behind a router that lets nothing in before that board has sent a packet. */
  readonly shielded: "self" | "peer" | undefined;
  /** Whether a voter has a direct path to both. */
  readonly hasRelay: boolean;
  /** Whether a direct path is expected. */
  readonly isDirect: boolean;
  /** Whether the two share a LAN or a site. */
  readonly isNeighbour: boolean;
  /** Whether the peer lists this board among the voters that see its own address. */
  readonly isSeen: boolean;
}

export interface Path {
  /** The voter that forwards the packets; absent if they go directly. */
  readonly via?: string;
  readonly quiet: QuietPath;
}

/** `voters` are those in the mesh, sorted by name. */
export function planPath(self: PathEnd, peer: PathEnd, voters: readonly PathEnd[]): Path {
  const relays = voters.filter(
    (voter) => voter !== self && voter !== peer && reachesVoter(self, voter) && reachesVoter(peer, voter),
  );
  const [relay] = relays.sort((one, other) => rankRelay(one) - rankRelay(other));
  const [canCall, canBeCalled] = [canSendFirst(self, peer, voters), canSendFirst(peer, self, voters)];
  const isDirect =
    self.isVoter || peer.isVoter
      ? reachesVoter(self, peer)
      : (canCall || canBeCalled) &&
        !lists(self.place, "relayed", peer.node) &&
        !lists(peer.place, "relayed", self.node);
  const oneWay = canCall ? "self" : "peer";
  const quiet: QuietPath = {
    isVoter: peer.isVoter,
    isOffline: peer.isOffline,
    newLan: canCall || peer.place === undefined ? undefined : nameLan(peer.place, peer.site),
    shielded: isDirect && canCall !== canBeCalled ? oneWay : undefined,
    hasRelay: relay !== undefined,
    isDirect,
    isNeighbour: areNeighbours(self, peer),
    isSeen: lists(peer.place, "seenBy", self.node),
  };
  return isDirect || relay === undefined ? { quiet } : { via: relay.node, quiet };
}

/**
 * Lower is better. Silence is the one fact that the two boards may not share. But a relay that is silent for one of them is of
 * no use to either, and both find a dead one silent, also while no Node can change.
 */
function rankRelay({ isSilent, isOffline, place }: PathEnd): number {
  return (isSilent ? 4 : 0) + (isOffline ? 2 : 0) + (place?.isMetered ? 1 : 0);
}

/** Every board tries its paths to the voters, so these are known. */
function reachesVoter(one: PathEnd, other: PathEnd): boolean {
  const misses = (board: PathEnd, voter: PathEnd) => voter.isVoter && lists(board.place, "missedVoters", voter.node);
  return !misses(one, other) && !misses(other, one);
}

/** Whether a packet arrives at `to` after any time of silence. */
function canSendFirst(from: PathEnd, to: PathEnd, voters: readonly PathEnd[]): boolean {
  if (to.isVoter || from.place === undefined || to.place === undefined || areNeighbours(from, to)) return true;
  if (lists(from.place, "reachedLans", nameLan(to.place, to.site))) return true;
  return voters.some((voter) => isInNetworkOf(from, voter) && isInNetworkOf(to, voter));
}

/** Whether there is no NAT between the board and the voter. */
function isInNetworkOf(board: PathEnd, voter: PathEnd): boolean {
  return board === voter || areNeighbours(board, voter) || lists(board.place, "seenBy", voter.node);
}

function areNeighbours(one: PathEnd, other: PathEnd): boolean {
  // Modems of one make give each board the same address, and have the same hardware address.
  if (one.place === undefined || other.place === undefined || one.endpoint === other.endpoint) return false;
  // Routers may have the same hardware address too. A person's labels know better.
  if (one.site !== undefined && other.site !== undefined) return one.site === other.site;
  return isSameLan(one.place, other.place);
}
