/** `bramble drain`: orders the drain of a board, and watches it (`docs/design/drains.md`). */

import { type DrainChoices, describeDrainObstacles, planDrain } from "#api/drain-plan.ts";
import type { DrainOrder, DrainStatus } from "#api/kinds/node-drain.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { podResource } from "#api/kinds/pod.ts";
import { orderDrain, readDrain } from "#api/order-drain.ts";
import { hasStatus, httpStatus } from "#api/send-request.ts";
import { list, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { setSchedulable } from "#cli/objects/cordon-command.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { watchOrder } from "../contract/watch-order.ts";
import { ProgressPrinter } from "./progress-printer.ts";

export interface DrainFlags extends DrainChoices {
  readonly leaveClaims: boolean;
  readonly gracePeriod?: number;
  /** How long the drain may take, in milliseconds; 0 means no timeout. */
  readonly timeout: number;
}

/** Throws `UsageError` if a pod needs an extra flag or is not evicted, or if a move fails. */
export async function drainBoard(session: ObjectSession, board: string, flags: DrainFlags): Promise<void> {
  const { io } = session;
  await setSchedulable(session, board, false);
  const { leave, refuse } = planDrain(
    await list(session, podResource, { fieldSelector: `spec.nodeName=${board}` }),
    flags,
  );
  if (refuse.length > 0) throw new UsageError(`${board} cannot be drained: ${describeDrainObstacles(refuse)}`);
  const names = leave.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  if (names.length > 0) io.err(`Warning: ignoring pods of DaemonSets: ${names.join(", ")}\n`);
  const { force, deleteEmptydirData, gracePeriod, timeout } = flags;
  const choices = {
    scope: flags.leaveClaims ? "Pods" : await chooseScope(session, board),
    force,
    deleteEmptydirData,
    ...(gracePeriod !== undefined && { gracePeriodSeconds: gracePeriod }),
    ...(timeout > 0 && { timeoutSeconds: Math.ceil(timeout / 1_000) }),
  } as const;
  const printer = new ProgressPrinter(io);
  const { phase, message, left } = await runDrain(session, board, choices, (now) => printer.showDrain(now));
  if (phase !== "Drained") throw new UsageError(`${board} is not drained: ${message}`);
  io.out(`node/${board} drained${left.length === 0 ? "" : ", but data is left on it: do not erase the board"}\n`);
}

/** Drains a cordoned board, and resolves with the last status. */
export async function runDrain(
  session: ObjectSession,
  board: string,
  choices: Omit<DrainOrder, "id">,
  show: (status: DrainStatus) => void,
): Promise<DrainStatus> {
  const send = session.request.bind(session);
  const order: DrainOrder = { ...choices, id: (await readDrain(send, board)).nextId };
  await retryUntilVoterAnswers(session, () => orderDrain(send, board, order)).catch((cause: unknown) => {
    if (order.scope !== "All" || !hasStatus(cause, httpStatus.forbidden)) throw cause;
    throw new UsageError(`${messageOf(cause)} (--leave-claims drains without moving claims)`, { cause });
  });
  return watchOrder<DrainStatus>(session, {
    noun: "drain",
    advice: `run this again to watch it, or call it off with \`bramble uncordon ${board}\``,
    async read() {
      const now = await readDrain(send, board);
      return { isOrdered: now.order?.id === order.id, status: now.status?.id === order.id ? now.status : undefined };
    },
    show,
    isOver: ({ phase }) => phase !== "Draining",
  });
}

/** A user who may not list the volumes drains only the pods. */
async function chooseScope(session: ObjectSession, board: string): Promise<DrainOrder["scope"]> {
  try {
    await list(session, persistentVolumeResource, { labelSelector: `${boardLabel}=${board}` });
    return "All";
  } catch (thrown) {
    if (!hasStatus(thrown, httpStatus.forbidden)) throw thrown;
    session.io.err(`Warning: claims stay on ${board}: ${messageOf(thrown)}\n`);
    return "Pods";
  }
}
