/** The two ways in which a command follows an operation: it watches the leader, or takes the leader's steps itself. */

import { hasOperationEnded, type OperationOrder, type OperationStatus } from "#api/kinds/claim-operation.ts";
import { type PersistentVolumeClaim, persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { formatTime } from "#api/meta/time.ts";
import { type RequestSession, read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { UsageError } from "#lib/errors.ts";
import { Stopwatch } from "#lib/stopwatch.ts";
import { patchClaim, retryAfterConflict } from "./claim-holds.ts";
import { beginStatus } from "./plan-operation.ts";
import { type OperationPorts, stepOperation } from "./step-operation.ts";

export type OrderChange = Partial<Pick<OperationOrder, "command" | "undo" | "attempt">>;

export interface OperationRunner {
  readonly isStored: boolean;
  /** The claim that has the order. */
  readonly claim: string;
  readonly namespace: string;
  /** Returns the present status; undefined until the leader has begun. */
  follow(): Promise<OperationStatus | undefined>;
  /** Does nothing if the operation has ended. */
  change(change: OrderChange): Promise<void>;
}

export function watchLeader(session: RequestSession, { metadata }: PersistentVolumeClaim, id: string): OperationRunner {
  const { name, namespace = "default" } = metadata;
  const readClaim = () => read(session, persistentVolumeClaimResource, name, namespace);
  return {
    isStored: true,
    claim: name,
    namespace,
    async follow() {
      const { spec, status } = await retryUntilVoterAnswers(session, readClaim);
      const isOrdered = spec.operation?.id === id;
      const own = status.operation?.id === id ? status.operation : undefined;
      // A halt from before the last request to go on is no answer to that request.
      if (isOrdered) return own?.phase === "Halted" && own.attempt !== spec.operation?.attempt ? undefined : own;
      if (own !== undefined && hasOperationEnded(own)) return own;
      throw new UsageError(
        `another operation has replaced this one: see \`bramble describe pvc ${name} -n ${namespace}\``,
      );
    },
    change: (change) =>
      retryAfterConflict(session, async () => {
        const claim = await readClaim();
        const { resourceVersion } = claim.metadata;
        if (claim.spec.operation?.id === id)
          await patchClaim(session, claim, { metadata: { resourceVersion }, spec: { operation: change } });
      }),
  };
}

/** For fleets with a voter of an earlier release, and for users whose rights cover only some of what the leader might do. */
export function runInCommand(
  ports: Omit<OperationPorts, "stopwatch">,
  namespace: string,
  given: OperationOrder,
): OperationRunner {
  const { session } = ports;
  const stopwatch = new Stopwatch(() => session.io.nowMs());
  let order: OperationOrder = { ...given, since: formatTime(session.io.nowMs()) };
  let status = beginStatus(order);
  /** The steps take turns, because a transfer also asks whether it may still go on. */
  let turn: Promise<unknown> = Promise.resolve();

  async function takeSteps(): Promise<OperationStatus> {
    status = await retryAfterConflict(session, () => {
      // This command is alive for as long as it takes steps.
      stopwatch.forget("command");
      return stepOperation({ ...ports, stopwatch }, { namespace, order, status, isStored: false });
    });
    return status;
  }

  return {
    isStored: false,
    claim: order.claims[0]?.name ?? "",
    namespace,
    follow() {
      const next = turn.then(takeSteps, takeSteps);
      turn = next;
      return next;
    },
    async change(change) {
      order = { ...order, ...change };
    },
  };
}
