/** `bramble drain`: orders the drain of a board, and watches it (`docs/design/drains.md`). */

import { type DrainChoices, describeDrainObstacles, planDrain } from "#api/drain-plan.ts";
import { nodeResource } from "#api/kinds/node.ts";
import type { DrainOrder, DrainStatus } from "#api/kinds/node-drain.ts";
import { persistentVolumeResource } from "#api/kinds/persistent-volume.ts";
import { persistentVolumeClaimResource } from "#api/kinds/persistent-volume-claim.ts";
import { podResource } from "#api/kinds/pod.ts";
import { storageClassResource } from "#api/kinds/storage/storage-class.ts";
import { orderDrain, readDrain } from "#api/order-drain.ts";
import { workloadResources } from "#api/rules/workload-kinds.ts";
import type { Workload } from "#api/rules/workload-template.ts";
import { list, read, retryUntilVoterAnswers } from "#api/typed-requests.ts";
import { boardLabel } from "#api/volume-names.ts";
import { setSchedulable } from "#cli/objects/cordon-command.ts";
import type { ObjectSession } from "#cli/objects/object-session.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { TransferArchive } from "../contract/archive-transfer.ts";
import { boardOf, type FleetState } from "../contract/moves/fleet-state.ts";
import type { OtherData } from "../contract/volume-additions.ts";
import { ignoreForbidden, LocalOrders } from "./local-orders.ts";
import { ProgressPrinter, watchOrder } from "./watch-order.ts";

export interface DrainFlags extends DrainChoices {
  readonly leaveClaims: boolean;
  readonly gracePeriod?: number;
  /** How long the drain may take, in milliseconds; 0 means no timeout. */
  readonly timeout: number;
}

/** Throws `UsageError` if a pod needs an extra flag or is not evicted, or if a move fails. */
export async function drainBoard(
  session: ObjectSession,
  board: string,
  flags: DrainFlags,
  transfer: TransferArchive,
  otherData: readonly OtherData[],
): Promise<void> {
  const { io } = session;
  await setSchedulable(session, board, false);
  const { leave, refuse } = planDrain(await list(session, podResource, podsOn(board)), flags);
  if (refuse.length > 0) throw new UsageError(`${board} cannot be drained: ${describeDrainObstacles(refuse)}`);
  const names = leave.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`);
  if (names.length > 0) io.err(`Warning: ignoring pods of DaemonSets: ${names.join(", ")}\n`);
  const { force, deleteEmptydirData, gracePeriod, timeout } = flags;
  const choices = {
    scope: flags.leaveClaims || !(await mayListVolumes(session, board)) ? "Pods" : "All",
    force,
    deleteEmptydirData,
    ...(gracePeriod !== undefined && { gracePeriodSeconds: gracePeriod }),
    ...(timeout > 0 && { timeoutSeconds: Math.ceil(timeout / 1_000) }),
  } as const;
  const printer = new ProgressPrinter(io);
  const { phase, message, left } = await runDrain(session, board, choices, transfer, otherData, (now) =>
    printer.showDrain(now),
  );
  if (phase !== "Drained") throw new UsageError(`${board} is not drained: ${message}`);
  io.out(`node/${board} drained${left.length === 0 ? "" : ", but data is left on it: do not erase the board"}\n`);
}

/** Drains a cordoned board, and resolves with the last status. */
export async function runDrain(
  session: ObjectSession,
  board: string,
  choices: Omit<DrainOrder, "id" | "archive">,
  transfer: TransferArchive,
  otherData: readonly OtherData[],
  show: (status: DrainStatus) => void,
): Promise<DrainStatus> {
  const send = session.request.bind(session);
  const order: DrainOrder = { ...choices, id: (await readDrain(send, board)).nextId, archive: "IfNeeded" };
  if (
    await retryUntilVoterAnswers(session, () => orderDrain(send, board, order).then(() => true)).catch(ignoreForbidden)
  ) {
    return watchOrder<DrainStatus>(session, {
      noun: "drain",
      callOff: `bramble uncordon ${board}`,
      async read() {
        const now = await readDrain(send, board);
        return { isOrdered: now.order?.id === order.id, status: now.status?.id === order.id ? now.status : undefined };
      },
      show,
      hasEnded: ({ phase }) => phase !== "Draining",
    });
  }
  const local = new LocalOrders(session, transfer, otherData);
  local.drains.set(board, { order });
  await local.run(
    () => readBoard(session, board, order),
    () => {
      const status = local.drains.get(board)?.status;
      if (status !== undefined) show(status);
    },
  );
  const status = local.drains.get(board)?.status;
  if (status === undefined) throw new UsageError(`the drain was called off, because ${board} was uncordoned`);
  return status;
}

function mayListVolumes(session: ObjectSession, board: string): Promise<boolean> {
  return list(session, persistentVolumeResource, { labelSelector: `${boardLabel}=${board}` }).then(
    () => true,
    (thrown: unknown) => {
      ignoreForbidden(thrown);
      session.io.err(`Warning: claims stay on ${board}: ${messageOf(thrown)}\n`);
      return false;
    },
  );
}

/** Reads what the drain of one board depends on. One that moves no volumes needs no rights for them. */
async function readBoard(session: ObjectSession, board: string, { scope }: DrainOrder): Promise<FleetState> {
  const isMoving = scope !== "Pods";
  const optional = <T>(listing: Promise<readonly T[]>) =>
    isMoving ? listing : listing.catch((thrown: unknown) => ignoreForbidden(thrown) || []);
  const volumes = await optional(list(session, persistentVolumeResource));
  const own = volumes.filter((volume) => boardOf(volume) === board);
  const namespaces = new Set(own.flatMap(({ spec }) => spec.claimRef?.namespace ?? []));
  const pods = [...(await list(session, podResource, podsOn(board)))];
  for (const namespace of isMoving ? namespaces : [])
    pods.push(...(await list(session, podResource, {}, namespace)).filter(({ spec }) => spec.nodeName !== board));
  return {
    volumes,
    pods,
    claims: await optional(list(session, persistentVolumeClaimResource)),
    nodes: isMoving ? await list(session, nodeResource) : [await read(session, nodeResource, board)],
    classes: isMoving ? await list(session, storageClassResource) : [],
    workloads: isMoving ? await listWorkloads(session) : [],
  };
}

async function listWorkloads(session: ObjectSession): Promise<readonly Workload[]> {
  const listings = workloadResources.map((resource) => list(session, resource).catch(ignoreForbidden));
  return (await Promise.all(listings)).flatMap((workloads) => workloads || []);
}

function podsOn(board: string): Readonly<Record<string, string>> {
  return { fieldSelector: `spec.nodeName=${board}` };
}
