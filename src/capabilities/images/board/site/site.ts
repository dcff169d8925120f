/**
 * A board among the others of its site. They agree on who fetches a blob by asking each other, without a leader.
 *
 * A board claims a blob before it asks, and its question carries the claim. So of two boards that ask at the same time,
 * each learns of the other, and both apply the same rank. The claim lasts while the board's download does.
 */
import type { Clock } from "../../../../lib/clock.ts";
import type { BlobQuestion, Neighbours, Offer, Peer } from "../ports.ts";
import { byRank, planStep, type Step } from "./plan.ts";

export interface SiteOptions {
  readonly self: string;
  readonly clock: Clock;
  readonly neighbours: Neighbours;
  /** All other boards of the fleet. */
  readonly peers: () => readonly Peer[];
  readonly shares: () => boolean;
}

interface Claim {
  state: "claiming" | "fetching";
  readonly rivals: Set<Peer>;
}

/** Boards are asked by rank, so most find their source among the first. Only the one that will fetch asks all. */
const askedAtOnce = 10;
const askedWhileBusyMax = 40;
/** For so long, a board that did not answer is not asked again. */
const silenceMs = 30_000;

export class Site {
  readonly #options: SiteOptions;
  readonly #claims = new Map<string, Claim>();
  readonly #silentUntilMs = new Map<string, number>();

  constructor(options: SiteOptions) {
    this.#options = options;
  }

  /** After a step `fetch`, call `release` as soon as the download ends. */
  async decide(
    question: BlobQuestion,
    bytes: number,
    shunned: ReadonlySet<string>,
    signal: AbortSignal,
  ): Promise<Step> {
    const { self, clock, peers } = this.#options;
    const { digest } = question;
    const shares = this.#options.shares();
    const claim: Claim = { state: "claiming", rivals: new Set() };
    if (shares) this.#claims.set(digest, claim);
    const asked = peers()
      .filter(({ name, isOnSite }) => isOnSite && !shunned.has(name))
      .filter(({ name }) => (this.#silentUntilMs.get(name) ?? 0) <= clock.monotonicMs())
      .sort(byRank(digest));
    const offers: (Offer & { peer: Peer })[] = [];
    let step: Step = { type: "fetch" };
    for (let at = 0; at < asked.length && !signal.aborted; at += askedAtOnce) {
      const answers = asked.slice(at, at + askedAtOnce).map((peer) => this.#ask(peer, question, shares, signal));
      offers.push(...(await Promise.all(answers)).flat());
      const rivals = [...claim.rivals].filter(({ name }) => !shunned.has(name));
      step = planStep({ self, digest, bytes, shares, offers, rivals });
      const looksFurther = step.type === "wait" && step.why === "busy" && at + askedAtOnce < askedWhileBusyMax;
      if (step.type !== "fetch" && !looksFurther) break;
    }
    if (step.type === "fetch" && !signal.aborted) claim.state = "fetching";
    else this.release(digest);
    signal.throwIfAborted();
    return step;
  }

  release(digest: string): void {
    this.#claims.delete(digest);
  }

  /** Another board asks. Returns what this one is doing about the blob. */
  hear(peer: Peer, digest: string, isClaim: boolean): Offer["state"] {
    this.#silentUntilMs.delete(peer.name);
    const claim = this.#claims.get(digest);
    if (isClaim && peer.isOnSite) claim?.rivals.add(peer);
    return claim?.state ?? "idle";
  }

  async #ask(peer: Peer, question: BlobQuestion, isClaim: boolean, signal: AbortSignal) {
    const { neighbours, clock } = this.#options;
    try {
      const offer = await neighbours.ask(peer, question, isClaim, signal);
      return offer === undefined ? [] : [{ ...offer, peer }];
    } catch {
      if (!signal.aborted) this.#silentUntilMs.set(peer.name, clock.monotonicMs() + silenceMs);
      return [];
    }
  }
}
