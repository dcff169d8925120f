/**
 * Answers for Services' addresses on the LAN, one board at a time. The holder advertises its addresses to the other
 * boards of the LAN every second. When it falls silent, the next board checks by ARP that the address is free, and
 * takes it. Nothing of this is stored, and no voter is needed.
 */

import { messageOf } from "#lib/errors.ts";
import type { PartContext } from "#lib/parts/part-loop.ts";
import { AnsweredAddresses } from "./answered-addresses.ts";
import {
  advertiseEveryMs,
  type LanAddress,
  type LanBoard,
  silentMsMin,
  takeoverDelayMs,
  winsConflict,
} from "./plan.ts";
import type { Advertisement, Advertisements, Answerer, LanAnswers } from "./ports.ts";

export interface AddressHolderOptions extends PartContext {
  /** The name of the board's own Node. */
  readonly node: string;
  readonly lan: LanAnswers;
  readonly advertisements: Pick<Advertisements, "send">;
  /** Called when this board starts to answer for the address. */
  readonly onHeld: (address: LanAddress) => void;
  /** Called when another machine answers for the address without advertising it. */
  readonly onTaken: (address: LanAddress, by: Answerer) => void;
}

interface Contest {
  plan: LanAddress;
  /** The term (a counter of holder changes) in which this board took the address; undefined if it does not hold it. */
  ownTerm: number | undefined;
  /** The highest term that any board has advertised for the address. */
  lastTerm: number;
  /** The other board that advertised the address last. */
  holder: string | undefined;
  /** When to send the next ARP check. The holder checks too, because it may miss another holder's advertisements. */
  askAtMs: number;
  /** The pause between ARP checks while a machine answers that does not advertise the address. */
  pauseMs: number;
  isAsking: boolean;
  /** The number of advertisements from a lower-ranked board since this board was the only holder. */
  contradictions: number;
  cancelTimer: () => void;
}

/** How often a board checks that no other machine answers for an address that it holds. */
const checkEveryMs = 30_000;
const pauseMsMin = 1_000;
const pauseMsMax = 10_000;
/** The delay before a new holder checks that it is the only one. Boards that took the address together check in turn. */
const confirmMs = 1_500;
/** This board releases an address after this many rival advertisements: its own evidently do not reach the rival. */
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

  /** Creates the holder, which takes over the LAN addresses that the previous process held. */
  static async open(options: AddressHolderOptions): Promise<AddressHolder> {
    return new AddressHolder(options, await AnsweredAddresses.open(options));
  }

  /** Sets all addresses of the fleet's Services on this board's LANs. Never throws: failures are retried. */
  update(plans: readonly LanAddress[]): void {
    if (this.#isStopped) return;
    const planned = new Map(plans.map((plan) => [plan.address, plan]));
    for (const [address, contest] of this.#contests) {
      if (planned.has(address)) continue;
      this.#releaseAddress(contest);
      contest.cancelTimer();
      this.#contests.delete(address);
    }
    for (const [address, plan] of planned) {
      const known = this.#contests.get(address);
      if (known === undefined) this.#contests.set(address, this.#startContest(plan));
      else {
        const hasMoved = known.plan.link !== plan.link;
        known.plan = plan;
        if (!this.#mayHold(known)) this.#releaseAddress(known);
        else if (hasMoved && known.ownTerm !== undefined) this.#answered.announce(plan);
        this.#scheduleArpCheck(known);
      }
    }
    this.#applyHeldAddresses();
    this.#advertise();
  }

  /** Handles an advertisement from the board with the address `from`. */
  handleAdvertisement(from: string, advertisement: Advertisement): void {
    if (this.#isStopped) return;
    for (const contest of this.#contests.values()) {
      const board = contest.plan.others.find(({ address }) => address === from);
      if (board !== undefined) this.#handleAdvertisedTerm(contest, board, advertisement[contest.plan.address]);
    }
  }

  /** Leaves the addresses in place: the next process continues with them, or they end by themselves. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#cancelAdvertising?.();
    for (const { cancelTimer } of this.#contests.values()) cancelTimer();
    await this.#answered.stop();
  }

  #startContest(plan: LanAddress): Contest {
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
    // A new address has no holder whose timeout must pass, so wait only for this board's turn.
    else contest.askAtMs += this.#takeoverDelayMs(contest);
    this.#scheduleArpCheck(contest);
    return contest;
  }

  #handleAdvertisedTerm(contest: Contest, board: LanBoard, term: number | undefined): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (term === undefined) {
      if (contest.holder !== board.node) return;
      // The board has released the address, so there is no need to wait for a timeout.
      contest.holder = undefined;
      contest.askAtMs = nowMs + this.#takeoverDelayMs(contest);
    } else {
      contest.lastTerm = Math.max(contest.lastTerm, term);
      if (contest.ownTerm !== undefined && this.#resolveConflict(contest, contest.ownTerm, board, term)) {
        contest.askAtMs = nowMs + confirmMs;
      } else {
        contest.holder = board.node;
        contest.pauseMs = pauseMsMin;
        contest.askAtMs = nowMs + silentMsMin + this.#takeoverDelayMs(contest);
      }
    }
    this.#scheduleArpCheck(contest);
  }

  /** Resolves a conflict of two holders. Returns true if this board keeps the address, false if it has released it. */
  #resolveConflict(contest: Contest, ownTerm: number, { node, address }: LanBoard, term: number): boolean {
    const { node: self, advertisements, log } = this.#options;
    if (winsConflict({ node: self, term: ownTerm }, { node, term }) && contest.contradictions < contradictionsMax) {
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
    this.#applyHeldAddresses();
    return false;
  }

  #mayHold({ plan }: Contest): boolean {
    return plan.successors.includes(this.#options.node);
  }

  #takeoverDelayMs({ plan, holder }: Contest): number {
    return takeoverDelayMs(plan.successors, this.#options.node, holder) ?? 0;
  }

  /** Schedules the next ARP check for the address, replacing any earlier timer. */
  #scheduleArpCheck(contest: Contest): void {
    contest.cancelTimer();
    const { clock } = this.#options;
    if (this.#isStopped || contest.isAsking || !this.#mayHold(contest)) return;
    const restMs = contest.askAtMs - clock.monotonicMs();
    if (restMs > 0) contest.cancelTimer = clock.after(restMs, () => this.#scheduleArpCheck(contest));
    else void this.#checkByArp(contest);
  }

  async #checkByArp(contest: Contest): Promise<void> {
    const { lan, clock, log, onTaken } = this.#options;
    const { plan, askAtMs } = contest;
    contest.isAsking = true;
    const boards = plan.others.map(({ address }) => address);
    try {
      const answerer = await lan.whoAnswers(plan.address, plan.link, boards);
      // Discards the result if an advertisement arrived during the check, which changes `askAtMs`.
      const isCurrent = contest.askAtMs === askAtMs && this.#contests.get(plan.address) === contest;
      if (isCurrent && !this.#isStopped) {
        if (answerer === undefined) this.#takeOrKeepAddress(contest);
        else {
          this.#releaseAddress(contest);
          this.#applyHeldAddresses();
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
    this.#scheduleArpCheck(contest);
  }

  #takeOrKeepAddress(contest: Contest): void {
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
    this.#applyHeldAddresses();
    this.#advertise();
    onHeld(contest.plan);
  }

  /** Releases the address, and notifies the other boards at once. */
  #releaseAddress(contest: Contest): void {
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

  /** Sends an advertisement now and then every second, as long as this board holds an address. */
  #advertise(): void {
    this.#cancelAdvertising?.();
    this.#cancelAdvertising = undefined;
    const own = this.#heldContests();
    if (own.length === 0 || this.#isStopped) return;
    const advertisement = this.#advertisement();
    for (const to of new Set(own.flatMap(({ plan }) => plan.others.map(({ address }) => address))))
      this.#options.advertisements.send(to, advertisement);
    this.#cancelAdvertising = this.#options.clock.after(advertiseEveryMs, () => this.#advertise());
  }

  /** Lets the kernel answer for the addresses that this board holds. */
  #applyHeldAddresses(): void {
    this.#answered.setAddresses(this.#heldContests().map(({ plan }) => plan));
  }

  #heldContests(): readonly Contest[] {
    return Array.from(this.#contests.values()).filter(({ ownTerm }) => ownTerm !== undefined);
  }
}
