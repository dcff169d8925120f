/**
 * The boards of a site agree on which one downloads a blob by asking each other, without a leader. A board reserves the
 * download before it asks, and its question carries the reservation. So two boards that ask at the same time learn of
 * each other, and both apply the same ranking. The reservation lasts until the board's download ends.
 */
import type { Clock } from "#lib/clock.ts";
import type { BlobQuestion, Neighbours, Offer, Peer } from "../ports.ts";
import { compareBoardsByRank, planDownloadStep, type SiteView, type Step } from "./plan.ts";

export interface SiteOptions {
  readonly self: string;
  readonly clock: Clock;
  readonly neighbours: Neighbours;
  /** All other boards of the fleet. */
  readonly peers: () => readonly Peer[];
  readonly shares: () => boolean;
}

interface Reservation {
  state: "claiming" | "fetching";
  isRebuilding?: boolean;
  readonly rivals: Set<Peer>;
}

/** How many peers are asked at once. Most boards find a source in the first batch; only the downloader asks all. */
const askedAtOnce = 10;
const askedWhileBusyMax = 40;
/** How long a board that did not answer is skipped. */
const silenceMs = 30_000;

export class Site {
  readonly #options: SiteOptions;
  readonly #reservations = new Map<string, Reservation>();
  readonly #silentUntilMs = new Map<string, number>();

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  /** Asks the site's boards where to get the blob. If the result is `fetch`, call `release` when the download ends. */
  async chooseSource(
    question: BlobQuestion,
    { bytes, takesStandIn }: Pick<SiteView, "bytes" | "takesStandIn">,
    shunned: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<Step> {
    const { self, clock, peers } = this.#options;
    const { digest } = question;
    const shares = this.#options.shares();
    const reservation: Reservation = { state: "claiming", rivals: new Set() };
    if (shares) this.#reservations.set(digest, reservation);
    const asked = peers()
      .filter(({ name, isOnSite }) => isOnSite && !shunned.has(name))
      .filter(({ name }) => (this.#silentUntilMs.get(name) ?? 0) <= clock.monotonicMs())
      .sort(compareBoardsByRank(digest));
    const offers: (Offer & { peer: Peer })[] = [];
    let step: Step = { type: "fetch" };
    for (let at = 0; at < asked.length && !signal.aborted; at += askedAtOnce) {
      const answers = asked
        .slice(at, at + askedAtOnce)
        .map((peer) => this.#requestOffer(peer, question, shares, signal));
      offers.push(...(await Promise.all(answers)).flat());
      const rivals = [...reservation.rivals].filter(({ name }) => !shunned.has(name));
      step = planDownloadStep({ self, digest, bytes, shares, takesStandIn, offers, rivals });
      const looksFurther = step.type === "wait" && step.why === "busy" && at + askedAtOnce < askedWhileBusyMax;
      if (step.type !== "fetch" && !looksFurther) break;
    }
    if (step.type === "fetch" && !signal.aborted) reservation.state = "fetching";
    else this.release(digest);
    signal.throwIfAborted();
    return step;
  }

  /** Tells the neighbours to wait without bytes, while this board gets the blob as a difference. */
  setRebuilding(digest: string, isRebuilding: boolean): void {
    const reservation = this.#reservations.get(digest);
    if (reservation !== undefined) reservation.isRebuilding = isRebuilding;
  }

  release(digest: string): void {
    this.#reservations.delete(digest);
  }

  /** Records another board's question. Returns this board's download state for the blob. */
  recordPeerQuestion(peer: Peer, digest: string, isReserving: boolean): Pick<Offer, "state" | "isRebuilding"> {
    this.#silentUntilMs.delete(peer.name);
    const reservation = this.#reservations.get(digest);
    if (isReserving && peer.isOnSite) reservation?.rivals.add(peer);
    return { state: reservation?.state ?? "idle", ...(reservation?.isRebuilding && { isRebuilding: true }) };
  }

  async #requestOffer(peer: Peer, question: BlobQuestion, isReserving: boolean, signal: AbortSignal) {
    const { neighbours, clock } = this.#options;
    try {
      const offer = await neighbours.ask(peer, question, isReserving, signal);
      return offer === undefined ? [] : [{ ...offer, peer }];
    } catch {
      if (!signal.aborted) this.#silentUntilMs.set(peer.name, clock.monotonicMs() + silenceMs);
      return [];
    }
  }
}
