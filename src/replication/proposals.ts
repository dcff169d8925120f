/**
 * This voter's own proposals, from the call to their outcome.
 *
 * A proposal is pinned to the term in which it is first sent: only the leader of that term may append it, and only
 * once. So the log decides its outcome. The proposal is applied, or an entry of a later term is, which rules it out.
 * The outcome stays unknown only if a snapshot hides that part of the log, or if the time is up.
 */
import type { TxnResult } from "#store/types.ts";
import { abortablePromise, type Settle } from "./abortable-promise.ts";
import type { NumberedCommand } from "./encoding/call-codec.ts";
import type { ProposalId } from "./encoding/envelope.ts";
import { NoLeaderError, OutcomeUnknownError } from "./ports.ts";

interface Proposal {
  readonly command: Uint8Array;
  readonly expiresAtTick: number;
  readonly settle: Settle<TxnResult>;
}

interface WaitingProposal extends Proposal {
  /** The earliest tick for sending the proposal, so that a refused one is not resent at once. */
  readonly notBeforeTick: number;
}

interface SentProposal extends Proposal {
  readonly counter: number;
  readonly term: number;
  isAccepted: boolean;
  sentAtTick: number;
}

export interface ProposalLimits {
  readonly callTimeoutTicks: number;
  readonly callRepeatTicks: number;
  readonly proposalsMax: number;
}

export class Proposals {
  readonly incarnation: string;
  readonly #origin: string;
  readonly #limits: ProposalLimits;
  #waiting: WaitingProposal[] = [];
  readonly #sent = new Map<number, SentProposal>();
  #counter = 0;
  #tick = 0;
  #lastAppliedTerm = 0;

  constructor(origin: string, incarnation: string, limits: ProposalLimits) {
    this.#origin = origin;
    this.incarnation = incarnation;
    this.#limits = limits;
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  /** Whether no proposal is pending. */
  get isIdle(): boolean {
    return this.#waiting.length === 0 && this.#sent.size === 0;
  }

  /** Submits a command. Rejects with `NoLeaderError`, `OutcomeUnknownError`, or the signal's reason. */
  submit(command: Uint8Array, signal?: AbortSignal): Promise<TxnResult> {
    return abortablePromise<TxnResult>(signal, (settle) => {
      const expiresAtTick = this.#tick + this.#limits.callTimeoutTicks;
      const proposal: WaitingProposal = { command, expiresAtTick, notBeforeTick: this.#tick, settle };
      if (this.#waiting.length + this.#sent.size >= this.#limits.proposalsMax) {
        settle(new NoLeaderError("too many writes are waiting for the leader: try again"));
      } else this.#waiting.push(proposal);
      return () => this.#removeProposal(proposal);
    });
  }

  /** The proposals to append in `term`, or to send to its leader, now. */
  takeWaiting(term: number): NumberedCommand[] {
    const due = this.#waiting.filter((proposal) => proposal.notBeforeTick <= this.#tick);
    if (due.length === 0) return [];
    this.#waiting = this.#waiting.filter((proposal) => proposal.notBeforeTick > this.#tick);
    return due.map(({ command, expiresAtTick, settle }) => {
      this.#counter += 1;
      const counter = this.#counter;
      const sent = { command, expiresAtTick, settle, counter, term, isAccepted: false, sentAtTick: this.#tick };
      this.#sent.set(counter, sent);
      return sent;
    });
  }

  /** Proposals of `term` to send again, because they or their answers were lost. */
  takeUnanswered(term: number): NumberedCommand[] {
    const overdue = this.#sent
      .values()
      .filter((sent) => sent.term === term && !sent.isAccepted)
      .filter((sent) => this.#tick - sent.sentAtTick >= this.#limits.callRepeatTicks)
      .toArray();
    for (const sent of overdue) sent.sentAtTick = this.#tick;
    return overdue;
  }

  /** Marks proposals as accepted. They are in the leader's log, which decides their outcome. */
  noteAccepted(counters: readonly number[]): void {
    for (const counter of counters) {
      const sent = this.#sent.get(counter);
      if (sent !== undefined) sent.isAccepted = true;
    }
  }

  /** Queues refused proposals again, because the refused attempt will never be in the log. */
  noteRefused(counters: readonly number[]): void {
    for (const counter of counters) {
      const sent = this.#sent.get(counter);
      if (sent !== undefined && !sent.isAccepted) this.#requeue(sent);
    }
  }

  /** Settles or requeues proposals after an entry was applied. Call this in log order. */
  noteApplied(term: number, proposal: ProposalId | undefined, result: TxnResult): void {
    if (term > this.#lastAppliedTerm) {
      this.#lastAppliedTerm = term;
      // Requeue proposals of earlier terms: terms never decrease in the log, so they can no longer appear.
      for (const sent of this.#sent
        .values()
        .filter((each) => each.term < term)
        .toArray())
        this.#requeue(sent);
    }
    if (proposal?.origin !== this.#origin || proposal.incarnation !== this.incarnation) return;
    const sent = this.#sent.get(proposal.counter);
    if (sent === undefined) return;
    this.#sent.delete(sent.counter);
    sent.settle(result);
  }

  /** After a snapshot is installed, rejects proposals up to `term` as unknown: it may or may not contain them. */
  noteSnapshot(term: number): void {
    for (const sent of this.#sent
      .values()
      .filter((each) => each.term <= term)
      .toArray())
      this.#rejectAsUnknown(sent);
    this.#lastAppliedTerm = Math.max(this.#lastAppliedTerm, term);
  }

  tick(): void {
    this.#tick += 1;
    const isExpired = (proposal: Proposal) => proposal.expiresAtTick <= this.#tick;
    for (const sent of this.#sent.values().filter(isExpired).toArray()) this.#rejectAsUnknown(sent);
    const expired = this.#waiting.filter(isExpired);
    this.#waiting = this.#waiting.filter((proposal) => !isExpired(proposal));
    for (const proposal of expired) proposal.settle(noLeaderError());
  }

  /** Rejects all pending proposals when this voter stops. */
  close(): void {
    for (const sent of Array.from(this.#sent.values())) this.#rejectAsUnknown(sent);
    for (const proposal of this.#waiting.splice(0)) proposal.settle(noLeaderError());
  }

  #requeue(sent: SentProposal): void {
    this.#sent.delete(sent.counter);
    const { command, expiresAtTick, settle } = sent;
    this.#waiting.push({ command, expiresAtTick, settle, notBeforeTick: this.#tick + 1 });
  }

  #rejectAsUnknown(sent: SentProposal): void {
    this.#sent.delete(sent.counter);
    sent.settle(
      new OutcomeUnknownError(
        "no answer in time, so the write may or may not have happened: read the object before trying again",
      ),
    );
  }

  #removeProposal(proposal: Proposal): void {
    this.#waiting = this.#waiting.filter((each) => each.settle !== proposal.settle);
    for (const [counter, sent] of this.#sent) {
      if (sent.settle === proposal.settle) this.#sent.delete(counter);
    }
  }
}

function noLeaderError(): NoLeaderError {
  return new NoLeaderError("the fleet has no leader: a majority of the voters must be up and reach one another");
}
