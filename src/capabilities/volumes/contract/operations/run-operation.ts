/** Orders an operation on claims and follows it, for commands and for the dashboard (`docs/design/claim-operations.md`). */

import { ApiError } from "../../../../api/api-error.ts";
import {
  hasOperationEnded,
  type OperationOrder,
  type OperationStatus,
  type OrderedClaim,
} from "../../../../api/kinds/claim-operation.ts";
import {
  type PersistentVolumeClaim,
  persistentVolumeClaimResource,
} from "../../../../api/kinds/persistent-volume-claim.ts";
import { askEveryMs, type RequestSession, read, retryUntilVoterAnswers } from "../../../../api/typed-requests.ts";
import { messageOf, UsageError } from "../../../../lib/errors.ts";
import { poll } from "../../../../lib/poll.ts";
import { checkPods, listPodsUsingClaims } from "../claim-pods.ts";
import {
  adviseOnOperation,
  explainRefusedHold,
  explainRefusedOrder,
  patchClaim,
  retryAfterConflict,
} from "./claim-holds.ts";
import { type OperationRunner, runInCommand, watchLeader } from "./operation-runners.ts";
import { beatEveryMs } from "./plan-operation.ts";
import { formatReleaseCommand } from "./released-holds.ts";

export interface WantedOperation {
  readonly namespace: string;
  readonly action: OperationOrder["action"];
  /** In any order, and on any boards. `board` is set only for a volume that changes its board. */
  readonly claims: readonly OrderedClaim[];
  /** Also stops pods that no controller starts again, and pods of offline boards. */
  readonly force: boolean;
  /** For data that no running pod can have mounted. */
  readonly keepsPods?: boolean;
  /** The part that the command does itself, while the pods are stopped. */
  readonly work?: CommandWork;
  /** Moves the directory of a volume that has left a board to its trash, unless the leader does. */
  readonly removeOld?: (volume: string, board: string) => Promise<void>;
}

/**
 * Calls `confirm` before it changes data or trusts what it has read. That rejects if the claims are no longer held for this
 * operation. Throws `UnknownOutcomeError` if it fails and may have changed something.
 */
export type CommandWork = (signal: AbortSignal, confirm: () => Promise<void>) => Promise<void>;

/** A part of a group may have got other data. */
export class UnknownOutcomeError extends UsageError {}

/** The time for an election, and for the leader's first step. */
const startMsMax = 90_000;

/** Resolves with the last status once the claims have their data and are released. Throws `UsageError` otherwise. */
export async function runOperation(session: RequestSession, wanted: WantedOperation): Promise<OperationStatus> {
  const { namespace, action, force, keepsPods = false, work, removeOld = async () => {} } = wanted;
  const order: OperationOrder = {
    id: session.io.random.below(2 ** 30).toString(16),
    action,
    claims: wanted.claims.toSorted((one, other) => (one.name < other.name ? -1 : 1)),
    force,
    keepsPods,
    attempt: 0,
    undo: false,
    ...(work && { command: { state: "Working", beat: 0 } }),
  };
  const [first, id] = await requirePossible(session, namespace, order);
  const isStored = await giveOrder(session, first, { ...order, id });
  const runner = isStored
    ? watchLeader(session, first, id)
    : runInCommand({ session, removeOld }, namespace, { ...order, id });
  return requireSuccess(await followOperation(session, runner, work));
}

export function requireSuccess(status: OperationStatus): OperationStatus {
  if (status.phase === "Succeeded") return status;
  throw status.phase === "Halted" ? new UnknownOutcomeError(status.message) : new UsageError(status.message);
}

/** Refuses at once what the leader would refuse, in the words of the command's options. Returns the first claim and the ID. */
async function requirePossible(session: RequestSession, namespace: string, order: OperationOrder) {
  const claims: PersistentVolumeClaim[] = [];
  for (const { name } of order.claims) claims.push(await read(session, persistentVolumeClaimResource, name, namespace));
  const [first] = claims;
  if (first === undefined) throw new UsageError("an operation needs a claim");
  for (const [index, claim] of claims.entries()) {
    const refusal = explainRefusedHold(claim, order);
    if (refusal !== undefined) throw new UsageError(refusal);
    const pods = order.keepsPods ? [] : await listPodsUsingClaims(session, claim);
    await checkPods(session, pods, order, order.claims[index]?.board);
  }
  return [first, `${first.metadata.resourceVersion}-${order.id}`] as const;
}

/** Returns false if the order is forbidden, or a voter of an earlier release has dropped it. */
function giveOrder(session: RequestSession, { metadata }: PersistentVolumeClaim, order: OperationOrder) {
  return retryAfterConflict(session, async () => {
    const claim = await read(session, persistentVolumeClaimResource, metadata.name, metadata.namespace);
    // The answer to an earlier try was lost.
    if (claim.spec.operation?.id === order.id || claim.status.operation?.id === order.id) return true;
    const refusal = explainRefusedOrder(claim, order);
    if (refusal !== undefined) throw new UsageError(refusal);
    const { resourceVersion } = claim.metadata;
    const body = { metadata: { resourceVersion }, spec: { operation: { command: null, ...order } } };
    const written = await patchClaim(session, claim, body).catch((thrown: unknown) => {
      if (!(thrown instanceof ApiError && thrown.reason === "Forbidden")) throw thrown;
    });
    return written?.spec.operation?.id === order.id;
  });
}

/** Resolves when the operation has ended or halted. Without `work`, the leader goes on whatever happens to this command. */
export function followOperation(
  session: RequestSession,
  runner: OperationRunner,
  work?: CommandWork,
): Promise<OperationStatus> {
  return session.io.interruptible(async (signal) => {
    const follower = new Follower(session, runner, work !== undefined);
    try {
      if (work !== undefined) await follower.doWork(work, signal);
      return await follower.awaitEnd(signal);
    } catch (thrown) {
      await follower.leave(thrown, signal);
      throw thrown;
    }
  });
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
      if (phase === "Halted" || signal.aborted) io.err(`Warning: ${message}\n`);
    } catch (cause) {
      const names = this.#status?.claims.map(({ name }) => name) ?? [claim];
      const releases = names.map((name) => `\`${formatReleaseCommand(name, namespace)}\``).join(", ");
      const remedy = isStored ? "the leader ends the operation by itself" : `release it with ${releases}`;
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
    for (let unchanged = 0; ; ) {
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
