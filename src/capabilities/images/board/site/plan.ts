/** Decides where a board takes the next bytes of a blob from. Pure. */
import { fnv1a } from "../../../../lib/fnv.ts";
import type { Offer, Peer } from "../ports.ts";

export type Step =
  /** `hasMore`: it has offered bytes; otherwise it is about to fetch them. */
  | { readonly type: "take"; readonly peer: Peer; readonly hasMore: boolean }
  /** For a board that is `busy`, or that goes first in a `claim`. */
  | { readonly type: "wait"; readonly peer: Peer; readonly why: "busy" | "claim" }
  /** This board fetches for the site. */
  | { readonly type: "fetch" };

export interface SiteView {
  readonly self: string;
  readonly digest: string;
  /** What this board has. */
  readonly bytes: number;
  /** Whether other boards can take from this one. If not, it gives way to any that claims. */
  readonly shares: boolean;
  readonly offers: readonly (Offer & { readonly peer: Peer })[];
  /** Boards whose claims have arrived while this one was asking. */
  readonly rivals: readonly Peer[];
}

/** A board that fetches is followed although it is behind by so much: bytes were on their way when it asked. */
const behindBytesMax = 4 * 2 ** 20;

/** The same order on every board, and another for each blob. */
export function byRank(digest: string): (one: { name: string }, other: { name: string }) => number {
  const rank = (name: string) => fnv1a(`${name} ${digest}`);
  return ({ name: one }, { name: other }) => rank(one) - rank(other) || (one < other ? -1 : 1);
}

/** Boards follow only one that has more bytes, or that fetches. So no two wait for each other. */
export function planStep({ self, digest, bytes, shares, offers, rivals }: SiteView): Step {
  const sources = offers
    .filter((offer) => offer.bytes > bytes || (offer.state === "fetching" && offer.bytes >= bytes - behindBytesMax))
    .toSorted((one, other) => other.bytes - one.bytes);
  const free = sources.find(({ isBusy }) => !isBusy);
  if (free !== undefined) return { type: "take", peer: free.peer, hasMore: free.bytes > bytes };
  if (sources[0] !== undefined) return { type: "wait", peer: sources[0].peer, why: "busy" };
  const order = byRank(digest);
  const [first] = [...rivals, ...offers.filter(({ state }) => state === "claiming").map(({ peer }) => peer)].sort(
    order,
  );
  if (first === undefined || (shares && order({ name: self }, first) < 0)) return { type: "fetch" };
  return { type: "wait", peer: first, why: "claim" };
}
