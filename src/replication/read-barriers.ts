/** Lets readers wait until this voter has applied everything that was committed before their call (thesis §6.4). */
import { abortablePromise, type Settle } from "./abortable-promise.ts";
import { NoLeaderError } from "./ports.ts";

interface Waiter {
  readonly expiresAtTick: number;
  readonly settle: Settle<void>;
}

interface Round {
  readonly waiters: Waiter[];
  /** The entry that must be applied first; undefined until the leader has answered. */
  index: number | undefined;
  sentAtTick: number;
}

export interface ReadLimits {
  readonly callTimeoutTicks: number;
  readonly callRepeatTicks: number;
}

export class ReadBarriers {
  readonly #incarnation: string;
  readonly #limits: ReadLimits;
  #waiting: Waiter[] = [];
  readonly #rounds = new Map<string, Round>();
  #roundCount = 0;
  #tick = 0;
  #appliedIndex: number;

  /** `appliedIndex` is the last applied entry at the start; an idle fleet may never apply another one. */
  constructor(incarnation: string, limits: ReadLimits, appliedIndex: number) {
    this.#incarnation = incarnation;
    this.#limits = limits;
    this.#appliedIndex = appliedIndex;
  }

  /**
   * Whether to start a round for the waiting readers. One round serves any number of readers, so they gather while
   * another round is in progress; but for one tick at most, so that a lost answer does not delay them.
   */
  get isRoundDue(): boolean {
    return this.#waiting.length > 0 && !this.#rounds.values().some((round) => this.#isUnsent(round));
  }

  /** Whether no reader is waiting. */
  get isIdle(): boolean {
    return this.#waiting.length === 0 && this.#rounds.size === 0;
  }

  /** Waits until this voter is up to date. Rejects with `NoLeaderError` or the signal's reason. */
  wait(signal?: AbortSignal): Promise<void> {
    return abortablePromise<void>(signal, (settle) => {
      this.#waiting.push({ expiresAtTick: this.#tick + this.#limits.callTimeoutTicks, settle });
      // Nothing to cancel: the round continues for its other readers.
      return () => {};
    });
  }

  /** Starts one round for all waiting readers. Later readers need another round. */
  startRound(): string {
    this.#roundCount += 1;
    const id = `${this.#incarnation}.${this.#roundCount}`;
    this.#rounds.set(id, { waiters: this.#waiting, index: undefined, sentAtTick: this.#tick });
    this.#waiting = [];
    return id;
  }

  /** Returns the read rounds to send again, because the request or its answer was lost. */
  takeUnanswered(): string[] {
    const overdue: string[] = [];
    for (const [id, round] of this.#rounds) {
      if (round.index !== undefined || this.#tick - round.sentAtTick < this.#limits.callRepeatTicks) continue;
      round.sentAtTick = this.#tick;
      overdue.push(id);
    }
    return overdue;
  }

  noteAnswer(id: string, index: number): void {
    const round = this.#rounds.get(id);
    if (round === undefined || round.index !== undefined) return;
    round.index = index;
    this.noteApplied(this.#appliedIndex);
  }

  noteApplied(index: number): void {
    this.#appliedIndex = index;
    for (const [id, round] of this.#rounds) {
      if (round.index === undefined || round.index > index) continue;
      this.#rounds.delete(id);
      for (const waiter of round.waiters) waiter.settle(undefined);
    }
  }

  tick(): void {
    this.#tick += 1;
    const isExpired = (waiter: Waiter) => waiter.expiresAtTick <= this.#tick;
    this.#waiting = rejectExpired(this.#waiting, isExpired);
    for (const [id, round] of this.#rounds) {
      const waiters = rejectExpired(round.waiters, isExpired);
      if (waiters.length === 0) this.#rounds.delete(id);
      else if (waiters.length < round.waiters.length) this.#rounds.set(id, { ...round, waiters });
    }
  }

  /** Rejects all waiting readers when this voter stops. */
  close(): void {
    for (const round of this.#rounds.values()) rejectExpired(round.waiters, () => true);
    this.#rounds.clear();
    this.#waiting = rejectExpired(this.#waiting, () => true);
  }

  #isUnsent({ index, sentAtTick }: Round): boolean {
    return index === undefined && sentAtTick === this.#tick;
  }
}

/** Rejects the expired waiters, and returns the others. */
function rejectExpired(waiters: readonly Waiter[], isExpired: (waiter: Waiter) => boolean): Waiter[] {
  for (const waiter of waiters.filter(isExpired)) {
    waiter.settle(new NoLeaderError("no leader confirmed in time that this voter is up to date: try again"));
  }
  return waiters.filter((waiter) => !isExpired(waiter));
}
