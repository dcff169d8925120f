/** The network within a simulated site. Like the real links, it carries a question only if both directions work. */

import type { Question } from "#capabilities/sites/board/decision/messages.ts";
import type { Outcome, SiteNetwork } from "#capabilities/sites/board/decision/ports.ts";
import { replyWithinMs } from "#capabilities/sites/board/decision/timing.ts";
import type { Clock } from "#lib/clock.ts";
import type { Random } from "#lib/random.ts";
import type { BoardProcess, SiteBoard } from "./site-board.ts";

const quickDelayMs = 20;
const probeMs = 1_000;
const lateMsMax = 8_000;

export class SiteWires {
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #findBoard: (name: string) => SiteBoard;
  /** For each board, the boards that its packets do not reach. */
  readonly #cuts = new Map<string, Set<string>>();
  /** The boards whose own cable is pulled. */
  readonly unplugged = new Set<string>();
  delayMsMax = quickDelayMs;
  /** Counts the faults, so that open links can be dropped after each. */
  changes = 0;
  /** When a link was last mended, or undefined while one is cut. */
  wholeSinceMs: number | undefined = 0;

  constructor(clock: Clock, random: Random, findBoard: (name: string) => SiteBoard) {
    this.#clock = clock;
    this.#random = random;
    this.#findBoard = findBoard;
  }

  cutOneWay(from: string, to: string): void {
    this.#cuts.set(from, (this.#cuts.get(from) ?? new Set<string>()).add(to));
    this.#markBroken();
  }

  split(some: readonly string[], others: readonly string[]): void {
    for (const one of some)
      for (const other of others) {
        this.cutOneWay(one, other);
        this.cutOneWay(other, one);
      }
  }

  unplug(board: string): void {
    this.unplugged.add(board);
    this.#markBroken();
  }

  slowDown(delayMsMax: number): void {
    this.delayMsMax = delayMsMax;
    this.#markBroken();
  }

  mend(): void {
    this.#cuts.clear();
    this.unplugged.clear();
    this.delayMsMax = quickDelayMs;
    this.wholeSinceMs ??= this.#clock.monotonicMs();
  }

  connects(one: string, other: string): boolean {
    return one === other || (this.#carries(one, other) && this.#carries(other, one));
  }

  /** Returns the network as one process of the board sees it. */
  attach(from: string, process: BoardProcess): SiteNetwork {
    /** The processes to which this one has an open link. On such a link, a question may arrive without its reply. */
    const linked = new Set<BoardProcess | undefined>();
    return {
      ask: (to, question, done) => {
        const sent = { ...question, entries: this.#findBoard(from).falsify(question.entries) };
        this.#ask({ from, to, linked }, sent, (outcome) => process.run(() => done(outcome)));
      },
      probe: (to, done) => {
        const hasAnswered = this.#findBoard(to).isInMesh && this.connects(from, to);
        const delayMs = hasAnswered ? this.#delayMs() + this.#delayMs() : probeMs;
        this.#clock.after(Math.min(delayMs, probeMs), () => process.run(() => done(delayMs < probeMs)));
      },
      hasLan: () => !this.unplugged.has(from),
    };
  }

  #ask({ from, to, linked }: Route, question: Question, done: (outcome: Outcome) => void): void {
    const clock = this.#clock;
    const deadlineMs = clock.monotonicMs() + replyWithinMs;
    const sender = this.#findBoard(from);
    const board = this.#findBoard(to);
    const target = board.process;
    const isLinked = linked.delete(target);
    const fail = () => void clock.after(deadlineMs - clock.monotonicMs(), () => done("failed"));
    const sendBack = (outcome: Outcome) => {
      const delayMs = this.#delayMs();
      if (!this.#carries(to, from) || clock.monotonicMs() + delayMs > deadlineMs) return fail();
      if (outcome !== "refused") linked.add(target);
      clock.after(delayMs, () => done(outcome));
    };
    const deliver = () => this.#carries(from, to) && target?.run(() => target.reply(sender, question));
    const deliverLate = () => {
      if (isLinked) clock.after(this.#random.below(lateMsMax), deliver);
      fail();
    };
    clock.after(this.#delayMs(), () => {
      if (!board.isInMesh || board.process !== target) fail();
      else if (!this.#carries(from, to) || target?.isHung === true) deliverLate();
      else if (!isLinked && !this.#carries(to, from)) fail();
      else sendBack(target?.reply(sender, question) ?? "refused");
    });
  }

  #markBroken(): void {
    this.wholeSinceMs = undefined;
    this.changes += 1;
  }

  #carries(from: string, to: string): boolean {
    return !this.unplugged.has(from) && !this.unplugged.has(to) && this.#cuts.get(from)?.has(to) !== true;
  }

  #delayMs(): number {
    return 1 + this.#random.below(this.delayMsMax);
  }
}

interface Route {
  readonly from: string;
  readonly to: string;
  readonly linked: Set<BoardProcess | undefined>;
}
