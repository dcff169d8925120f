/** Changes of the membership requested on this voter, until the applied configuration contains them. */
import type { Peer } from "#raft/message.ts";
import { abortablePromise, type Settle } from "./abortable-promise.ts";
import type { MemberChange } from "./encoding/call-codec.ts";
import { isInEffect } from "./membership.ts";
import { NoLeaderError, OutcomeUnknownError } from "./ports.ts";

interface Waiting {
  readonly change: MemberChange;
  readonly expiresAtTick: number;
  readonly settle: Settle<void>;
  /** The tick at which the change was last sent to the leader; undefined until then. */
  askedAtTick: number | undefined;
}

export class MemberChanges {
  readonly #limits: { readonly callTimeoutTicks: number; readonly callRepeatTicks: number };
  #waiting: Waiting[] = [];
  #tick = 0;

  constructor(limits: { readonly callTimeoutTicks: number; readonly callRepeatTicks: number }) {
    this.#limits = limits;
  }

  /** Whether no membership change is pending. */
  get isIdle(): boolean {
    return this.#waiting.length === 0;
  }

  /** Waits until the change is applied. Rejects with `NoLeaderError`, `OutcomeUnknownError`, or the signal's reason. */
  wait(change: MemberChange, signal?: AbortSignal): Promise<void> {
    return abortablePromise<void>(signal, (settle) => {
      const expiresAtTick = this.#tick + this.#limits.callTimeoutTicks;
      const waiting: Waiting = { change, expiresAtTick, settle, askedAtTick: undefined };
      this.#waiting.push(waiting);
      return () => {
        this.#waiting = this.#waiting.filter((each) => each !== waiting);
      };
    });
  }

  /** The changes to send to the leader now. */
  takeDue(): MemberChange[] {
    const isDue = ({ askedAtTick }: Waiting) =>
      askedAtTick === undefined || this.#tick - askedAtTick >= this.#limits.callRepeatTicks;
    return this.#waiting.filter(isDue).map((waiting) => {
      waiting.askedAtTick = this.#tick;
      return waiting.change;
    });
  }

  noteApplied(peers: readonly Peer[]): void {
    const done = this.#waiting.filter(({ change }) => isInEffect(peers, change));
    this.#waiting = this.#waiting.filter((waiting) => !done.includes(waiting));
    for (const { settle } of done) settle(undefined);
  }

  tick(): void {
    this.#tick += 1;
    this.#rejectExpired((waiting) => waiting.expiresAtTick <= this.#tick);
  }

  /** Rejects all pending changes when this voter stops. */
  close(): void {
    this.#rejectExpired(() => true);
  }

  #rejectExpired(isExpired: (waiting: Waiting) => boolean): void {
    const expired = this.#waiting.filter(isExpired);
    this.#waiting = this.#waiting.filter((waiting) => !isExpired(waiting));
    for (const { askedAtTick, settle } of expired) {
      settle(
        askedAtTick === undefined
          ? new NoLeaderError("the fleet has no leader to change its members: try again")
          : new OutcomeUnknownError(
              "no answer in time, so the members may or may not have changed: list them before trying again",
            ),
      );
    }
  }
}
