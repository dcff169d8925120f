/** Waits for an order that the leader carries out: a drain, a move, or another operation on claims. */
import { askEveryMs, type RequestSession, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";

export interface GivenOrder<Status> {
  readonly noun: "drain" | "move" | "operation";
  /** How to watch the order again, and how to call it off. */
  readonly advice: string;
  /** Reads whether the object still has this order, and the status of this order. */
  read(): Promise<{ readonly isOrdered: boolean; readonly status: Status | undefined }>;
  show(status: Status): void;
  /** Whether the leader does nothing more without a person. */
  isOver(status: Status): boolean;
}

/** The time for an election, and for the leader's first step. */
const startMsMax = 90_000;

/** Resolves with the last status. The leader goes on whatever happens to this command, which says so if it ends first. */
export function watchOrder<Status>(session: RequestSession, order: GivenOrder<Status>): Promise<Status> {
  return session.io.interruptible((signal) => awaitEnd(session, order, signal));
}

/** Like `watchOrder`, within an action that can be interrupted already. */
export function awaitEnd<Status>(session: RequestSession, order: GivenOrder<Status>, signal: AbortSignal) {
  return awaitStatus(session, order, signal).catch((thrown: unknown) => {
    if (!(thrown instanceof OrderGoneError))
      session.io.err(`The leader goes on with the ${order.noun}: ${order.advice}\n`);
    throw thrown;
  });
}

class OrderGoneError extends UsageError {}

export function awaitStatus<Status>(session: RequestSession, order: GivenOrder<Status>, signal?: AbortSignal) {
  return poll<Status>(session.io, { everyMs: askEveryMs, timeoutMs: startMsMax, signal }, async (isLate) => {
    const { isOrdered, status } = await retryUntilVoterAnswers(session, order.read);
    if (status !== undefined) {
      order.show(status);
      return order.isOver(status) && status;
    }
    if (!isOrdered) throw new OrderGoneError(`the ${order.noun} was called off, or another one has replaced it`);
    if (isLate()) throw new UsageError(`the leader has not begun the ${order.noun}: see \`bramble status\``);
    return false;
  });
}
