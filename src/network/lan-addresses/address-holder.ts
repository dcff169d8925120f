/**
 * Answers for Services' addresses on the LAN, one board at a time. The holder advertises its addresses to the other
 * boards of the LAN every second. When it falls silent, the next board checks by ARP that the address is free, and
 * takes it. Nothing of this is stored, and no voter is needed.
 */

import { messageOf } from "../../lib/errors.ts";
import type { PartContext } from "../../lib/parts/part-loop.ts";
import { AnsweredAddresses } from "./answered-addresses.ts";
import { advertiseEveryMs, isStronger, type LanAddress, type LanBoard, silentMsMin, turnOf } from "./plan.ts";
import type { Advertisement, Advertisements, Answerer, LanAnswers } from "./ports.ts";

export interface AddressHolderOptions extends PartContext {
  /** The name of the board's own Node. */
  readonly node: string;
  readonly lan: LanAnswers;
  readonly advertisements: Pick<Advertisements, "send">;
  /** This board answers for the address from now on. */
  readonly onHeld: (address: LanAddress) => void;
  /** Another machine answers for the address, and does not advertise it. */
  readonly onTaken: (address: LanAddress, by: Answerer) => void;
}

interface Contest {
  plan: LanAddress;
  /** The term in which this board holds the address; undefined if it does not. */
  ownTerm: number | undefined;
  /** The latest term of any board. */
  lastTerm: number;
  /** The other board that advertised the address last. */
  holder: string | undefined;
  /** When to ask the LAN who answers. A holder asks, too, because it may not hear the other one's advertisements. */
  askAtMs: number;
  /** Until the next question while a machine answers that does not advertise. */
  pauseMs: number;
  isAsking: boolean;
  /** Advertisements of a weaker board since this one was alone. */
  contradictions: number;
  cancelTimer: () => void;
}

/** Interval of a holder's checks that no other machine answers. */
const checkEveryMs = 30_000;
const pauseMsMin = 1_000;
const pauseMsMax = 10_000;
/** A new holder checks after this time that it is alone; boards that took the address together, one after the other. */
const confirmMs = 1_500;
/** A weaker board that still advertises does not hear this one: then this one gives way. */
const contradictionsMax = 2;

export class AddressHolder {
  readonly #options: AddressHolderOptions;
  readonly #contests = new Map<string, Contest>();
  readonly #answered: AnsweredAddresses;
  #isStopped = false;
  #cancelAdvertising: (() => void) | undefined;

  private constructor(options: AddressHolderOptions, answered: AnsweredAddresses) {
    this.#options = options;
    this.#answered = answered;
  }

  /** Continues with the addresses of an earlier process. */
  static async open(options: AddressHolderOptions): Promise<AddressHolder> {
    return new AddressHolder(options, await AnsweredAddresses.open(options));
  }

  /** Takes all addresses of the fleet's Services on this board's LANs. Never throws: failures are retried. */
  update(plans: readonly LanAddress[]): void {
    if (this.#isStopped) return;
    const planned = new Map(plans.map((plan) => [plan.address, plan]));
    for (const [address, contest] of this.#contests) {
      if (planned.has(address)) continue;
      this.#giveUp(contest);
      contest.cancelTimer();
      this.#contests.delete(address);
    }
    for (const [address, plan] of planned) {
      const known = this.#contests.get(address);
      if (known === undefined) this.#contests.set(address, this.#begin(plan));
      else {
        const hasMoved = known.plan.link !== plan.link;
        known.plan = plan;
        if (!this.#mayHold(known)) this.#giveUp(known);
        else if (hasMoved && known.ownTerm !== undefined) this.#answered.announce(plan);
        this.#arm(known);
      }
    }
    this.#settle();
    this.#advertise();
  }

  /** Takes an advertisement of the board with the address `from`. */
  hear(from: string, advertisement: Advertisement): void {
    if (this.#isStopped) return;
    for (const contest of this.#contests.values()) {
      const board = contest.plan.others.find(({ address }) => address === from);
      if (board !== undefined) this.#hearOf(contest, board, advertisement[contest.plan.address]);
    }
  }

  /** Leaves the addresses in place: the next process continues with them, or they end by themselves. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelAdvertising?.();
    for (const { cancelTimer } of this.#contests.values()) cancelTimer();
    await this.#answered.stop();
  }

  #begin(plan: LanAddress): Contest {
    const contest: Contest = {
      plan,
      ownTerm: undefined,
      lastTerm: 1,
      holder: undefined,
      askAtMs: this.#options.clock.monotonicMs(),
      pauseMs: pauseMsMin,
      isAsking: false,
      contradictions: 0,
      cancelTimer: () => {},
    };
    if (this.#answered.has(plan.address) && this.#mayHold(contest)) contest.ownTerm = 1;
    // If the address is new, nobody advertises it.
    else contest.askAtMs += this.#turnMs(contest);
    this.#arm(contest);
    return contest;
  }

  #hearOf(contest: Contest, board: LanBoard, term: number | undefined): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (term === undefined) {
      if (contest.holder !== board.node) return;
      // The board has given the address up, so its silence need not be waited for.
      contest.holder = undefined;
      contest.askAtMs = nowMs + this.#turnMs(contest);
    } else {
      contest.lastTerm = Math.max(contest.lastTerm, term);
      if (contest.ownTerm !== undefined && this.#contradicts(contest, contest.ownTerm, board, term)) {
        contest.askAtMs = nowMs + confirmMs;
      } else {
        contest.holder = board.node;
        contest.pauseMs = pauseMsMin;
        contest.askAtMs = nowMs + silentMsMin + this.#turnMs(contest);
      }
    }
    this.#arm(contest);
  }

  /** Two boards answer. Returns whether this one keeps the address; otherwise it has given it up. */
  #contradicts(contest: Contest, ownTerm: number, { node, address }: LanBoard, term: number): boolean {
    const { node: self, advertisements, log } = this.#options;
    if (isStronger({ node: self, term: ownTerm }, { node, term }) && contest.contradictions < contradictionsMax) {
      contest.contradictions += 1;
      advertisements.send(address, this.#advertisement());
      this.#answered.announce(contest.plan);
      return true;
    }
    log.info("another board answers ARP requests for a Service's address", {
      address: contest.plan.address,
      board: node,
    });
    contest.ownTerm = undefined;
    this.#settle();
    return false;
  }

  #mayHold({ plan }: Contest): boolean {
    return plan.successors.includes(this.#options.node);
  }

  #turnMs({ plan, holder }: Contest): number {
    return turnOf(plan.successors, this.#options.node, holder) ?? 0;
  }

  /** Sets the contest's only timer. */
  #arm(contest: Contest): void {
    contest.cancelTimer();
    const { clock } = this.#options;
    if (this.#isStopped || contest.isAsking || !this.#mayHold(contest)) return;
    const restMs = contest.askAtMs - clock.monotonicMs();
    if (restMs > 0) contest.cancelTimer = clock.after(restMs, () => this.#arm(contest));
    else void this.#ask(contest);
  }

  async #ask(contest: Contest): Promise<void> {
    const { lan, clock, log, onTaken } = this.#options;
    const { plan, askAtMs } = contest;
    contest.isAsking = true;
    const boards = plan.others.map(({ address }) => address);
    try {
      const answerer = await lan.whoAnswers(plan.address, plan.link, boards);
      // An advertisement that came meanwhile has moved the time.
      const isCurrent = contest.askAtMs === askAtMs && this.#contests.get(plan.address) === contest;
      if (isCurrent && !this.#isStopped) {
        if (answerer === undefined) this.#foundFree(contest);
        else {
          this.#giveUp(contest);
          this.#settle();
          contest.askAtMs = clock.monotonicMs() + contest.pauseMs;
          contest.pauseMs = Math.min(pauseMsMax, 2 * contest.pauseMs);
          onTaken(plan, answerer);
        }
      }
    } catch (error) {
      log.warn("cannot check whether a Service's address is free, will retry", {
        address: plan.address,
        cause: messageOf(error),
      });
      contest.askAtMs = clock.monotonicMs() + pauseMsMax;
    }
    contest.isAsking = false;
    this.#arm(contest);
  }

  #foundFree(contest: Contest): void {
    const { clock, node, onHeld } = this.#options;
    contest.pauseMs = pauseMsMin;
    contest.contradictions = 0;
    if (contest.ownTerm !== undefined) {
      contest.askAtMs = clock.monotonicMs() + checkEveryMs;
      return;
    }
    contest.lastTerm += 1;
    contest.ownTerm = contest.lastTerm;
    contest.holder = undefined;
    contest.askAtMs = clock.monotonicMs() + confirmMs * (1 + contest.plan.successors.indexOf(node));
    this.#settle();
    this.#advertise();
    onHeld(contest.plan);
  }

  /** The others learn it at once. */
  #giveUp(contest: Contest): void {
    if (contest.ownTerm === undefined) return;
    contest.ownTerm = undefined;
    for (const { address } of contest.plan.others) this.#options.advertisements.send(address, this.#advertisement());
  }

  #advertisement(): Advertisement {
    return Object.fromEntries(
      Array.from(this.#contests.values()).flatMap(({ plan, ownTerm }) =>
        ownTerm === undefined ? [] : [[plan.address, ownTerm]],
      ),
    );
  }

  /** Now and every second, as long as this board holds an address. */
  #advertise(): void {
    this.#cancelAdvertising?.();
    this.#cancelAdvertising = undefined;
    const own = this.#own();
    if (own.length === 0 || this.#isStopped) return;
    const advertisement = this.#advertisement();
    for (const to of new Set(own.flatMap(({ plan }) => plan.others.map(({ address }) => address))))
      this.#options.advertisements.send(to, advertisement);
    this.#cancelAdvertising = this.#options.clock.after(advertiseEveryMs, () => this.#advertise());
  }

  /** Lets the kernel answer for the addresses that this board holds. */
  #settle(): void {
    this.#answered.want(this.#own().map(({ plan }) => plan));
  }

  #own(): readonly Contest[] {
    return Array.from(this.#contests.values()).filter(({ ownTerm }) => ownTerm !== undefined);
  }
}
