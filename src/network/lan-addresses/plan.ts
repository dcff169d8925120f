/** Finds the Services' addresses on the board's LANs, and the boards that may answer for each of them. Pure. */
import type { BoardService } from "#api/services/board-service.ts";
import { fnv1a } from "#lib/fnv.ts";
import { includesAddress, type Prefix } from "#lib/ipv4.ts";

/** An interface of this board with an address on a LAN. */
export interface LanLink {
  readonly name: string;
  /** The LAN's range, `192.168.1.0/24`. */
  readonly prefix: Prefix;
}

/** A board and its address on the fleet's network. */
export interface LanBoard {
  readonly node: string;
  readonly address: string;
}

/** A Service's own address on a LAN of this board. */
export interface LanAddress {
  readonly address: string;
  readonly service: { readonly namespace: string; readonly name: string; readonly uid: string };
  /** The interface through which this board reaches the LAN. */
  readonly link: string;
  /** All other boards on the LAN. */
  readonly others: readonly LanBoard[];
  /** The boards that may answer, in the order in which they take over. */
  readonly successors: readonly string[];
}

export interface LanView {
  /** The name of the board's own Node. */
  readonly self: string;
  /** Whether this board serves load balancers at all. */
  readonly mayAnswer: boolean;
  readonly links: readonly LanLink[];
  /** All boards of the fleet. */
  readonly boards: readonly LanBoard[];
}

export function planLanAddresses(
  services: Iterable<BoardService>,
  { self, mayAnswer, links, boards }: LanView,
): readonly LanAddress[] {
  // If Services share an address, every board picks the same Service for it.
  const sharing = Map.groupBy(
    Iterator.from(services).filter(({ lan }) => lan !== undefined),
    ({ lan }) => lan?.address,
  );
  const first = Array.from(sharing.values(), (all) =>
    all.reduce((one, other) => ((one.lan?.serviceUid ?? "") < (other.lan?.serviceUid ?? "") ? one : other)),
  );
  return first.flatMap((service) => {
    const { namespace, name, lan } = service;
    if (lan === undefined) return [];
    const { address, serviceUid: uid } = lan;
    // Ignores a Service address that is a board's own address, which must never move to another board.
    if (boards.some((board) => board.address === lan.address)) return [];
    const link = links.find(({ prefix }) => includesAddress(prefix, address));
    if (link === undefined) return [];
    const others = boards.filter(({ node, address: own }) => node !== self && includesAddress(link.prefix, own));
    const names = [...(mayAnswer ? [self] : []), ...others.map(({ node }) => node)];
    const successors = takeoverOrder(address, names, service);
    return { address, service: { namespace, name, uid }, link: link.name, others, successors };
  });
}

/**
 * Orders the boards that may hold an address by rendezvous hashing, so that several addresses spread over the boards.
 * With `externalTrafficPolicy: Local`, only boards with a ready endpoint are included, if there are any.
 */
function takeoverOrder(
  address: string,
  names: readonly string[],
  { externalLocal, endpoints }: BoardService,
): readonly string[] {
  const serving = new Set(endpoints.flatMap(({ node, ready }) => (ready && node !== undefined ? [node] : [])));
  const local = externalLocal ? names.filter((name) => serving.has(name)) : [];
  const weigh = (name: string) => fnv1a(`${name} ${address}`);
  return [...(local.length > 0 ? local : names)].sort(
    (one, other) => weigh(other) - weigh(one) || (one < other ? -1 : 1),
  );
}

/** A board's hold on an address, with the term in which it took the address. */
export interface Claim {
  readonly node: string;
  /** A counter that increases with each change of holder. */
  readonly term: number;
}

/** Whether `one` wins a conflict over an address: the later term wins, then the name that sorts first. */
export function winsConflict(one: Claim, other: Claim): boolean {
  return one.term === other.term ? one.node < other.node : one.term > other.term;
}

/** Interval of a holder's advertisements. */
export const advertiseEveryMs = 1_000;
/** A holder whose advertisement is later than this may be gone. */
export const silentMsMin = advertiseEveryMs + 300;
/** The delay between the takeover attempts of two successive boards. */
const turnMs = 300;

/**
 * Returns how long this board waits before a takeover, so that boards before it can go first. `gone` is the previous
 * holder. Undefined if this board may not answer.
 */
export function takeoverDelayMs(
  successors: readonly string[],
  self: string,
  gone: string | undefined,
): number | undefined {
  const place = successors.filter((name) => name !== gone).indexOf(self);
  return place < 0 ? undefined : place * turnMs;
}
