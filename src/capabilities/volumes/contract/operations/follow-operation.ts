/** Follows an operation to its end, and does the command's part of it. */
import { hasOperationEnded, type OperationOrder, type OperationStatus } from "#api/kinds/claim-operation.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { askEveryMs, type RequestSession, read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { adviseOnOperation } from "./claim-holds.ts";
import type { OperationRunner } from "./operation-runners.ts";
import { beatEveryMs } from "./plan-operation.ts";
import { formatReleaseCommand } from "./released-holds.ts";

/**
 * Calls `confirm` before it changes data or trusts what it has read. That rejects if the claims are no longer held for this
 * operation. Throws `UnknownOutcomeError` if it fails and may have changed something.
 */
export type CommandWork = (signal: AbortSignal, confirm: () => Promise<void>) => Promise<void>;

/** A part of a group may have got other data. */
export class UnknownOutcomeError extends UsageError {}

/** The time for an election, and for the leader's first step. */
const startMsMax = 90_000;

/** Resolves when the operation has ended or halted. Without `work`, the leader goes on whatever happens to this command. */
export async function followOperation(
  session: RequestSession,
  runner: OperationRunner,
  signal: AbortSignal,
  work?: CommandWork,
): Promise<OperationStatus> {
  const follower = new Follower(session, runner, work !== undefined);
  try {
    if (work !== undefined) await follower.doWork(work, signal);
    return await follower.awaitEnd(signal);
  } catch (thrown) {
    await follower.leave(thrown, signal);
    throw thrown;
  }
}

type CommandState = NonNullable<OperationOrder["command"]>["state"];

class Follower {
  readonly #session: RequestSession;
  readonly #runner: OperationRunner;
  readonly #printed = new Set<string>();
  /** Undefined if the command has no part of the work, or has done it. */
  #state: CommandState | undefined;
  #beat = 0;
  #beatMs: number;
  #status: OperationStatus | undefined;

  constructor(session: RequestSession, runner: OperationRunner, hasWork: boolean) {
    this.#session = session;
    this.#runner = runner;
    this.#state = hasWork ? "Working" : undefined;
    this.#beatMs = session.io.nowMs();
  }

  async doWork(work: CommandWork, signal: AbortSignal): Promise<void> {
    const { phase } = await this.#waitFor((status) => status.phase === "Acting" || isOver(status), signal);
    if (phase !== "Acting") return;
    let isWorking = true;
    const working = work(signal, () => this.#confirm()).finally(() => {
      isWorking = false;
    });
    // A report that fails is repeated. If none arrives, the leader ends the operation, and `confirm` says so.
    const beating = poll(this.#session.io, { everyMs: askEveryMs }, async () => {
      if (isWorking) await this.#beatIfDue().catch(() => {});
      return !isWorking || !this.#runner.isStored;
    });
    await Promise.allSettled([working, beating]);
    await working;
    await this.#report("Done");
    this.#state = undefined;
  }

  awaitEnd(signal?: AbortSignal): Promise<OperationStatus> {
    return this.#waitFor(isOver, signal);
  }

  /** Ends the operation if it needs this command, and otherwise says that it goes on. */
  async leave(thrown: unknown, signal: AbortSignal): Promise<void> {
    const { io } = this.#session;
    const { isStored, claim, namespace } = this.#runner;
    if (isStored && this.#state === undefined)
      return io.err(`The leader goes on with the operation: ${adviseOnOperation(claim, namespace)}\n`);
    try {
      const state = thrown instanceof UnknownOutcomeError ? "Unknown" : "Failed";
      if (this.#state === undefined) await this.#runner.change({ undo: true });
      else await this.#report(state, signal.aborted ? "the command was interrupted" : messageOf(thrown));
      this.#state = undefined;
      const { phase, message } = await this.awaitEnd();
      if (phase === "Halted" || state === "Unknown" || signal.aborted) io.err(`Warning: ${message}\n`);
    } catch (cause) {
      const names = this.#status?.claims.map(({ name }) => name) ?? [claim];
      const releases = names.map((name) => `\`${formatReleaseCommand(name, namespace)}\``).join(", ");
      const mayBeMixed = this.#status?.claims.some(({ state }) => state !== "Free" && state !== "Waiting") === true;
      const local = mayBeMixed
        ? `they wait until all of their data is back. To start them on the data as it is: ${releases}`
        : `release it with ${releases}`;
      const remedy = isStored ? "the leader ends the operation by itself" : local;
      io.err(`Warning: pods may still wait for ${names.join(", ")} (${messageOf(cause)}): ${remedy}\n`);
    }
  }

  async #confirm(): Promise<void> {
    await this.#report("Changing");
    const status = await this.#runner.follow();
    if (status?.phase !== "Acting") throw new UsageError(status?.message ?? "the operation has ended");
    // The leader may not have seen yet that a person has removed a hold.
    for (const { name } of this.#runner.isStored ? status.claims : []) {
      const { namespace } = this.#runner;
      const readClaim = () => read(this.#session, persistentVolumeClaimResource, name, namespace);
      const { spec } = await retryUntilVoterAnswers(this.#session, readClaim);
      if (spec.hold?.id !== status.id) throw new UsageError(`the hold of ${name} was removed: run this again`);
    }
  }

  #waitFor(isReached: (status: OperationStatus) => boolean, signal?: AbortSignal): Promise<OperationStatus> {
    const { io } = this.#session;
    return poll(io, { everyMs: askEveryMs, timeoutMs: startMsMax, signal }, async (isLate) => {
      await this.#beatIfDue();
      const status = await this.#followToRest();
      if (status === undefined && isLate()) throw new UsageError("the leader has not begun: see `bramble status`");
      return status !== undefined && isReached(status) && status;
    });
  }

  /** A command that takes the steps itself pauses only when they change nothing. */
  async #followToRest(): Promise<OperationStatus | undefined> {
    for (let unchanged = 0; ;) {
      const before = JSON.stringify(this.#status);
      const status = await this.#runner.follow();
      this.#status = status ?? this.#status;
      for (const { name, uid, stopped } of status?.pods ?? []) {
        if (stopped && !this.#printed.has(uid)) this.#session.io.err(`pod/${name} stopped\n`);
        if (stopped) this.#printed.add(uid);
      }
      unchanged = before === JSON.stringify(status) ? unchanged + 1 : 0;
      if (this.#runner.isStored || unchanged > 1) return status;
    }
  }

  async #beatIfDue(): Promise<void> {
    if (this.#state !== undefined && this.#session.io.nowMs() - this.#beatMs >= beatEveryMs)
      await this.#report(this.#state);
  }

  #report(state: CommandState, message?: string): Promise<void> {
    this.#state = state;
    this.#beat += 1;
    this.#beatMs = this.#session.io.nowMs();
    return this.#runner.change({ command: { state, beat: this.#beat, ...(message !== undefined && { message }) } });
  }
}

function isOver(status: OperationStatus): boolean {
  return hasOperationEnded(status) || status.phase === "Halted";
}
