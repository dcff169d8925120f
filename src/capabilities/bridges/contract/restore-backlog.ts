/** `bramble volume trash restore` for the backlog of a deleted MqttBridge. */
import { ApiError } from "#api/api-error.ts";
import { namespaceResource } from "#api/kinds/namespace.ts";
import { nodeResource } from "#api/kinds/node.ts";
import { objectPath } from "#api/resource-path.ts";
import {
  askEveryMs,
  find,
  patch,
  type RequestSession,
  read,
  requireReady,
  retryUntilVoterAnswers,
} from "#api/typed-requests.ts";
import { beginWithAnnotation } from "#capabilities/volumes/contract/volume-names.ts";
import { volumeReportOf } from "#capabilities/volumes/contract/volume-report.ts";
import { UsageError } from "#lib/errors.ts";
import { poll, retry } from "#lib/poll.ts";
import { type BacklogOrder, formatBacklogOrder, formatBridgeId, parseBridgeId } from "./bridge-order.ts";
import { mqttBridgeResource } from "./mqtt-bridge.ts";

const waiting = { everyMs: askEveryMs, timeoutMs: 60_000 };

export interface TrashedBacklog {
  readonly id: string;
  /** The id that its bridge had. */
  readonly name: string;
  readonly board: string;
}

/** The bridge that gets the backlog; by default the one with the former namespace and name. */
export interface BridgeChoice {
  readonly namespace?: string | undefined;
  readonly as?: string | undefined;
}

export async function restoreBacklog(
  session: RequestSession,
  backlog: TrashedBacklog,
  choice: BridgeChoice,
): Promise<void> {
  const { id, board } = backlog;
  const former = parseBridgeId(backlog.name);
  const { namespace = former.namespace, as: name = former.name } = choice;
  await requireReady(session, board);
  if ((await find(session, mqttBridgeResource, name, namespace)) === undefined)
    throw new UsageError(
      `${id} is a backlog, and the namespace ${namespace} has no MqttBridge ${name} that could send it: create the bridge and run this again, or choose another one with -n and --as`,
    );
  const { uid = "" } = (await read(session, namespaceResource, namespace)).metadata;
  const isConflict = (thrown: unknown) => thrown instanceof ApiError && thrown.reason === "Conflict";
  await retry(session.io, waiting, isConflict, () => addServedBoard(session, { namespace, name }, board));
  await session.io.interruptible(async (signal) => {
    try {
      await waitUntilTaken(session, board, { trashId: id, bridgeId: formatBridgeId(namespace, name, uid) }, signal);
    } finally {
      await setOrder(session, board, null);
    }
  });
  session.io.out(
    `The MqttBridge ${name} in the namespace ${namespace} has the backlog, on ${board}. \`bramble mqtt status -n ${namespace}\` shows it leave.\n`,
  );
}

/** Lets the board get the bridge and its Secret, although it may have no pod of the namespace. */
async function addServedBoard(
  session: RequestSession,
  bridge: { readonly namespace: string; readonly name: string },
  board: string,
): Promise<void> {
  const { metadata, status } = await read(session, mqttBridgeResource, bridge.name, bridge.namespace);
  const { servedBoards = [] } = status;
  if (servedBoards.includes(board)) return;
  await session.request({
    method: "PATCH",
    path: `${objectPath(mqttBridgeResource, bridge)}/status`,
    contentType: "application/merge-patch+json",
    body: {
      metadata: { resourceVersion: metadata.resourceVersion },
      status: { servedBoards: [...servedBoards, board].sort() },
    },
  });
}

async function waitUntilTaken(
  session: RequestSession,
  board: string,
  order: BacklogOrder,
  signal: AbortSignal,
): Promise<void> {
  const timeoutError = () =>
    new UsageError(`${board} still has the backlog in its trash: see \`bramble describe board ${board}\``);
  await poll(session.io, { ...waiting, timeoutError, signal }, async () => {
    const node = await retryUntilVoterAnswers(session, () => read(session, nodeResource, board));
    const report = volumeReportOf(node);
    const isOwn = ({ id }: { readonly id: string }) => id === order.trashId;
    if (report?.removedEarly?.some(isOwn))
      throw new UsageError(`${board} has removed the backlog from its trash early, because its disk needed the space`);
    if (report !== undefined && !report.trash.some(isOwn)) return true;
    // Another command may have replaced or cleared the order.
    const text = formatBacklogOrder(order);
    if (node.metadata.annotations?.[beginWithAnnotation] !== text) await setOrder(session, board, text);
    return false;
  });
}

function setOrder(session: RequestSession, board: string, text: string | null): Promise<void> {
  const body = { metadata: { annotations: { [beginWithAnnotation]: text } } };
  return retryUntilVoterAnswers(session, () => patch(session, nodeResource, { name: board }, body));
}
