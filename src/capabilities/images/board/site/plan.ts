/** Decides where a board takes the next bytes of a blob from. Pure. */
import { fnv1a } from "#lib/fnv.ts";
import type { Blob, Offer, Peer } from "../ports.ts";

export type Step =
  /** Download from a peer. `hasMore` is true if the peer has more bytes already, false if it is still fetching them. */
  | { readonly type: "take"; readonly peer: Peer; readonly hasMore: boolean }
  /** Download the peer's stand-in instead. */
  | { readonly type: "standIn"; readonly peer: Peer; readonly blob: Blob }
  /** Wait for a peer that is busy, that rebuilds the layer, or that has reserved the download and takes priority (`claim`). */
  | { readonly type: "wait"; readonly peer: Peer; readonly why: "busy" | "rebuild" | "claim" }
  /** This board downloads the blob from its origin, for the whole site. */
  | { readonly type: "fetch" };

export interface SiteView {
  readonly self: string;
  readonly digest: string;
  /** How many bytes of the blob this board has. */
  readonly bytes: number;
  /** Whether this board shares blobs with other boards. If not, their reservations always take priority. */
  readonly shares: boolean;
  readonly takesStandIn: boolean;
  readonly offers: readonly (Offer & { readonly peer: Peer })[];
  /** Boards whose reservations arrived while this board was asking. */
  readonly rivals: readonly Peer[];
}

/** A downloading peer is used as a source even if it is this many bytes behind, because its answer may be old. */
const behindBytesMax = 4 * 2 ** 20;

/** Ranks boards for a blob. The order is the same on every board, and differs between blobs. */
export function compareBoardsByRank(digest: string): (one: { name: string }, other: { name: string }) => number {
  const rank = (name: string) => fnv1a(`${name} ${digest}`);
  return ({ name: one }, { name: other }) => rank(one) - rank(other) || (one < other ? -1 : 1);
}

/** Chooses the next source. A board reads only from a peer that has more or is fetching, to avoid a deadlock. */
export function planDownloadStep({ self, digest, bytes, shares, takesStandIn, offers, rivals }: SiteView): Step {
  const sources = offers
    .filter(({ isRebuilding }) => isRebuilding !== true)
    .filter((offer) => offer.bytes > bytes || (offer.state === "fetching" && offer.bytes >= bytes - behindBytesMax))
    .toSorted((one, other) => other.bytes - one.bytes);
  const free = sources.find(({ isBusy }) => !isBusy);
  if (free !== undefined) return { type: "take", peer: free.peer, hasMore: free.bytes > bytes };
  const [withStandIn] = offers
    .filter(({ standIn }) => takesStandIn && standIn !== undefined)
    .toSorted((one, other) => Number(one.isBusy) - Number(other.isBusy));
  if (withStandIn?.standIn !== undefined) return { type: "standIn", peer: withStandIn.peer, blob: withStandIn.standIn };
  const rebuilding = offers.find(({ isRebuilding }) => isRebuilding === true);
  if (rebuilding !== undefined) return { type: "wait", peer: rebuilding.peer, why: "rebuild" };
  if (sources[0] !== undefined) return { type: "wait", peer: sources[0].peer, why: "busy" };
  const order = compareBoardsByRank(digest);
  const [first] = [...rivals, ...offers.filter(({ state }) => state === "claiming").map(({ peer }) => peer)].sort(
    order,
  );
  if (first === undefined || (shares && order({ name: self }, first) < 0)) return { type: "fetch" };
  return { type: "wait", peer: first, why: "claim" };
}
