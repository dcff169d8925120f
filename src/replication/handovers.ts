/** Hands leadership to another voter, and lets the callers wait until that voter leads. */
import { unreachable } from "#lib/assert.ts";
import { OperationalError, UsageError } from "#lib/errors.ts";
import type { Raft } from "#raft/raft.ts";
import { transferLeadership } from "#raft/transfer.ts";
import { abortablePromise, type Settle } from "./abortable-promise.ts";
import { NoLeaderError, type VoterId } from "./ports.ts";

interface Waiting {
  readonly to: VoterId;
  readonly expiresAtTick: number;
  readonly settle: Settle<void>;
}

export class Handovers {
  readonly #ticksMax: number;
  #waiting: Waiting[] = [];
  #tick = 0;

  /** `ticksMax` is the timeout of a leadership transfer. */
  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax;
  }

  /**
   * Transfers leadership, and resolves once `to` leads. Throws `NoLeaderError` if this voter is not the leader,
   * `UsageError` if `to` cannot lead, `OperationalError` if this transfer fails or another runs, or the signal's
   * reason.
   */
  start(raft: Raft, to: VoterId, signal?: AbortSignal): Promise<void> {
    const { kind } = transferLeadership(raft, to);
    switch (kind) {
      case "started":
        return this.#waitForHandover(to, signal);
      case "notLeader":
        throw new NoLeaderError("this voter is not the leader: ask the leader");
      case "notAnotherVoter":
        throw new UsageError(`${to} is not a voter: list the voters, then name one of them`);
      case "handingOver":
        throw new OperationalError("leadership is already being handed to another voter: try again in a few seconds");
      default:
        return unreachable(kind);
    }
  }

  #waitForHandover(to: VoterId, signal?: AbortSignal): Promise<void> {
    return abortablePromise<void>(signal, (settle) => {
      const waiting: Waiting = { to, expiresAtTick: this.#tick + this.#ticksMax, settle };
      this.#waiting.push(waiting);
      return () => {
        this.#waiting = this.#waiting.filter((each) => each !== waiting);
      };
    });
  }

  /** Whether no handover is pending. */
  get isIdle(): boolean {
    return this.#waiting.length === 0;
  }

  /** Resolves or rejects each waiting leadership transfer that has succeeded or failed. */
  update(raft: Readonly<Raft>): void {
    if (this.#waiting.length > 0) this.#resolveWaiting(({ to }) => handoverOutcomeOf(raft, to));
  }

  tick(): void {
    this.#tick += 1;
    this.#resolveWaiting(({ to, expiresAtTick }) => (expiresAtTick <= this.#tick ? notElectedError(to) : "pending"));
  }

  /** Rejects all pending handovers when this voter stops. */
  close(): void {
    this.#resolveWaiting(({ to }) => notElectedError(to));
  }

  #resolveWaiting(decide: (waiting: Waiting) => HandoverOutcome): void {
    const outcomes = this.#waiting.map((waiting) => ({ waiting, outcome: decide(waiting) }));
    this.#waiting = this.#waiting.filter((_, place) => outcomes[place]?.outcome === "pending");
    for (const { waiting, outcome } of outcomes) {
      if (outcome === "done") waiting.settle(undefined);
      else if (outcome !== "pending") waiting.settle(outcome);
    }
  }
}

type HandoverOutcome = "pending" | "done" | OperationalError;

function handoverOutcomeOf({ role, leader, handover }: Readonly<Raft>, to: VoterId): HandoverOutcome {
  if (leader === to) return "done";
  const isUndecided = role === "leader" ? handover?.to === to : leader === undefined;
  return isUndecided ? "pending" : notElectedError(to);
}

function notElectedError(to: VoterId): OperationalError {
  return new OperationalError(
    `${to} did not become leader in time: check that it is up and has caught up, then try again`,
  );
}
