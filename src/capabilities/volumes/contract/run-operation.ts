/** Orders an operation on claims and follows it, for commands and for the dashboard (`docs/design/claim-operations.md`). */

import { ApiError } from "#api/api-error.ts";
import {
  hasOperationEnded,
  type OperationOrder,
  type OperationStatus,
  type OrderedClaim,
} from "#api/kinds/claim-operation.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { askEveryMs, patch, type RequestSession, read, retryUntilVoterAnswers, warn } from "#api/typed-requests.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { poll } from "#lib/poll.ts";
import { adviseOnOperation, explainRefusedHold, explainRefusedOrder, retryAfterConflict } from "./claim-holds.ts";
import { checkPods, listPodsUsingClaims } from "./claim-pods.ts";
import { awaitEnd, awaitStatus, type GivenOrder } from "./watch-order.ts";

/**
 * Calls `confirm` before it changes data or trusts what it has read. That rejects if the claims are no longer held for this
 * operation. Throws `UnknownOutcomeError` if it fails and may have changed something.
 */
export type CommandWork = (signal: AbortSignal, confirm: () => Promise<void>) => Promise<void>;

/** A part of a group may have got other data. */
export class UnknownOutcomeError extends UsageError {}

export interface WantedOperation {
  readonly namespace: string;
  readonly action: OperationOrder["action"];
  /** In any order, and on any boards. `board` is set only for a volume that changes its board. */
  readonly claims: readonly OrderedClaim[];
  /** Also stops pods that no controller starts again, and pods of offline boards. */
  readonly force: boolean;
  /** For data that no running pod can have mounted. */
  readonly keepsPods?: boolean;
  /** The part that only the command can do, such as reading its file. The pods are stopped meanwhile. */
  readonly work?: CommandWork;
}

/** A command that does a part of the work reports at this interval. */
const beatEveryMs = 10_000;

/** Resolves with the last status once the claims have their data and are released. Throws `UsageError` otherwise. */
export async function runOperation(session: RequestSession, wanted: WantedOperation): Promise<OperationStatus> {
  const { namespace, action, force, keepsPods = false, work } = wanted;
  const claims = wanted.claims.toSorted((one, other) => (one.name < other.name ? -1 : 1));
  const first = await requirePossible(session, { ...wanted, claims });
  const id = `${first.metadata.resourceVersion}-${session.io.random.below(2 ** 30).toString(16)}`;
  const command = work && ({ state: "Working", beat: 0 } as const);
  return session.io.interruptible(async (signal) => {
    await giveOrder(session, first, { id, action, claims, force, keepsPods, attempt: 0, undo: false, command });
    const operation = new GivenOperation(session, { namespace, name: first.metadata.name }, id);
    if (work !== undefined) await new CommandPart(session, operation).run(work, signal);
    return requireSuccess(await awaitEnd(session, operation, signal));
  });
}

export function requireSuccess(status: OperationStatus): OperationStatus {
  if (status.phase === "Succeeded") return status;
  throw status.phase === "Halted" ? new UnknownOutcomeError(status.message) : new UsageError(status.message);
}

/** Refuses at once what the leader would refuse, in the words of the command's options. Returns the first claim. */
async function requirePossible(session: RequestSession, wanted: WantedOperation): Promise<PersistentVolumeClaim> {
  let first: PersistentVolumeClaim | undefined;
  for (const { name, board } of wanted.claims) {
    const claim = await read(session, persistentVolumeClaimResource, name, wanted.namespace);
    first ??= claim;
    const refusal = explainRefusedHold(claim, wanted);
    if (refusal !== undefined) throw new UsageError(refusal);
    if (!wanted.keepsPods && claim.spec.volumeName !== undefined)
      await checkPods(session, await listPodsUsingClaims(session, claim), wanted, board);
  }
  if (first === undefined) throw new UsageError("an operation needs a claim");
  return first;
}

async function giveOrder(session: RequestSession, { metadata }: PersistentVolumeClaim, order: OperationOrder) {
  let mayHaveArrived = false;
  const refusal = await retryAfterConflict(session, async () => {
    const claim = await read(session, persistentVolumeClaimResource, metadata.name, metadata.namespace);
    if (mayHaveArrived && [claim.spec.operation?.id, claim.status.operation?.id].includes(order.id)) return undefined;
    const refusal = explainRefusedOrder(claim, order);
    // A thrown refusal would be tried again, until the first operation has ended and this one overwrites its result.
    if (refusal !== undefined) return refusal;
    const operation = { ...order, command: order.command ?? null };
    const body = { metadata: { resourceVersion: claim.metadata.resourceVersion }, spec: { operation } };
    await patch(session, persistentVolumeClaimResource, metadata, body).catch((thrown: unknown) => {
      mayHaveArrived ||= !(thrown instanceof ApiError && thrown.code < 500);
      throw thrown;
    });
    return undefined;
  });
  if (refusal !== undefined) throw new UsageError(refusal);
}

/** An operation that the leader has been given. `first` is the claim with the order. */
export class GivenOperation implements GivenOrder<OperationStatus> {
  readonly noun = "operation";
  readonly advice: string;
  readonly #session: RequestSession;
  readonly #first: { readonly namespace?: string | undefined; readonly name: string };
  readonly #id: string;
  readonly #printed = new Set<string>();

  constructor(session: RequestSession, first: { namespace?: string | undefined; name: string }, id: string) {
    this.advice = adviseOnOperation(first.name, first.namespace);
    this.#session = session;
    this.#first = first;
    this.#id = id;
  }

  readonly read = async () => {
    const { spec, status } = await this.#readClaim(this.#first.name);
    const isOrdered = spec.operation?.id === this.#id;
    const own = status.operation?.id === this.#id ? status.operation : undefined;
    // A halt from before the last request to go on is no answer to that request.
    const isAnswer = isOrdered
      ? own?.phase !== "Halted" || own.attempt === spec.operation?.attempt
      : own && hasOperationEnded(own);
    return { isOrdered, status: isAnswer ? own : undefined };
  };

  readonly show = ({ pods }: OperationStatus): void => {
    for (const { name, uid } of pods.filter(({ stopped, uid }) => stopped && !this.#printed.has(uid))) {
      this.#session.io.err(`pod/${name} stopped\n`);
      this.#printed.add(uid);
    }
  };

  readonly isOver = (status: OperationStatus): boolean => hasOperationEnded(status) || status.phase === "Halted";

  /** Does nothing if the operation has ended. */
  change(operation: Partial<Pick<OperationOrder, "command" | "undo" | "attempt">>): Promise<void> {
    return retryAfterConflict(this.#session, async () => {
      const { metadata, spec } = await this.#readClaim(this.#first.name);
      const body = { metadata: { resourceVersion: metadata.resourceVersion }, spec: { operation } };
      if (spec.operation?.id === this.#id) await patch(this.#session, persistentVolumeClaimResource, metadata, body);
    });
  }

  /** Throws `UsageError` unless the operation acts, and has all its holds. */
  async requireHolds(): Promise<void> {
    const { status } = await retryUntilVoterAnswers(this.#session, this.read);
    if (status?.phase !== "Acting") throw new UsageError(status?.message ?? "the operation has ended");
    // The leader may not have seen yet that a person has removed a hold.
    for (const { name } of status.claims) {
      const { spec } = await retryUntilVoterAnswers(this.#session, () => this.#readClaim(name));
      if (spec.hold?.id !== this.#id) throw new UsageError(`the hold of ${name} was removed: run this again`);
    }
  }

  #readClaim(name: string): Promise<PersistentVolumeClaim> {
    return read(this.#session, persistentVolumeClaimResource, name, this.#first.namespace);
  }
}

type CommandState = NonNullable<OperationOrder["command"]>["state"];

/** Does the command's work, and reports in the order, so that the leader notices a command that has died. */
class CommandPart {
  readonly #session: RequestSession;
  readonly #operation: GivenOperation;
  #state: CommandState = "Working";
  #beat = 0;
  #beatMs: number;

  constructor(session: RequestSession, operation: GivenOperation) {
    this.#session = session;
    this.#operation = operation;
    this.#beatMs = session.io.nowMs();
  }

  async run(work: CommandWork, signal: AbortSignal): Promise<void> {
    const { noun, advice, read, show, isOver } = this.#operation;
    const untilActing: GivenOrder<OperationStatus> = {
      noun,
      advice,
      read: () => this.#beatIfDue().then(read),
      show,
      isOver: (status) => status.phase === "Acting" || isOver(status),
    };
    try {
      if ((await awaitStatus(this.#session, untilActing, signal)).phase === "Acting") await this.#work(work, signal);
    } catch (thrown) {
      await this.#giveUp(thrown, signal);
      throw thrown;
    }
  }

  async #work(work: CommandWork, signal: AbortSignal): Promise<void> {
    let isWorking = true;
    const confirm = () => this.#report("Changing").then(() => this.#operation.requireHolds());
    const working = work(signal, confirm).finally(() => {
      isWorking = false;
    });
    // A report that fails is repeated. If none arrives, the leader ends the operation, and `confirm` says so.
    const beating = poll(this.#session.io, { everyMs: askEveryMs }, async () => {
      if (isWorking) await this.#beatIfDue().catch(() => {});
      return !isWorking;
    });
    await Promise.allSettled([working, beating]);
    await working;
    await this.#report("Done");
  }

  async #giveUp(thrown: unknown, signal: AbortSignal): Promise<void> {
    const { io } = this.#session;
    const state = thrown instanceof UnknownOutcomeError ? "Unknown" : "Failed";
    try {
      await this.#report(state, signal.aborted ? "the command was interrupted" : messageOf(thrown));
      const { phase, message } = await awaitStatus(this.#session, this.#operation);
      if (phase === "Halted" || state === "Unknown" || signal.aborted) warn(io, message);
    } catch (cause) {
      warn(io, `pods may still wait (${messageOf(cause)}): the leader ends the operation by itself`);
    }
  }

  async #beatIfDue(): Promise<void> {
    if (this.#session.io.nowMs() - this.#beatMs >= beatEveryMs) await this.#report(this.#state);
  }

  #report(state: CommandState, message?: string): Promise<void> {
    this.#state = state;
    this.#beat += 1;
    this.#beatMs = this.#session.io.nowMs();
    return this.#operation.change({ command: { state, beat: this.#beat, ...(message !== undefined && { message }) } });
  }
}
