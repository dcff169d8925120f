/** The command's end of a connection to a board. It opens a new route whenever the present one breaks. */
import { randomUUID } from "node:crypto";
import { ApiError } from "#api/api-error.ts";
import { delay } from "#lib/clock.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import { systemClock } from "#platform/host/system-clock.ts";
import { type AccessRequest, type AccessTarget, buildAccessPath, describeTarget } from "../contract/access-request.ts";
import { gapMinutesMax, type LocalSocket, ResumableConnection, type Route } from "../contract/resumable-connection.ts";
import type { VoterRoutes } from "./voter-routes.ts";

const retryMs = 1_000;
/** A new route cannot succeed after these answers: the board refuses, the right is gone, or the connection is gone. */
const finalCodes = new Set([400, 401, 403, 404, 410]);

export interface Destination {
  readonly routes: Pick<VoterRoutes, "open">;
  readonly board: string;
  readonly target: AccessTarget;
}

/** Throws `UsageError` if the user or the board would not allow a connection. Does not contact the target. */
export async function checkDestination(destination: Destination, signal: AbortSignal): Promise<void> {
  (await openFirstRoute(destination, { action: "check", id: randomUUID() }, signal)).close();
}

/** Carries the socket's bytes until both sides have finished or `signal` aborts. Throws `UsageError`. */
export async function connectToBoard(
  destination: Destination,
  socket: LocalSocket,
  notify: (line: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const { board, target } = destination;
  const id = randomUUID();
  const connection = new ResumableConnection(socket, systemClock);
  const close = () => connection.close();
  signal.addEventListener("abort", close);
  try {
    await connection.useRoute(await openFirstRoute(destination, { action: "open", id }, signal));
    while (!connection.isOver) {
      notify(`the link to ${board} is interrupted; waiting up to ${gapMinutesMax} minutes for it`);
      const route = await resumeRoute(destination, id, connection, signal);
      if (route === undefined) break;
      notify(`the link to ${board} is back`);
      await connection.useRoute(route);
    }
  } catch (thrown) {
    if (!signal.aborted) throw thrown;
  } finally {
    signal.removeEventListener("abort", close);
    close();
  }
  const end = await connection.ended;
  if (end === "expired") throw new UsageError(`the link to ${board} did not return: connect again once it is Ready`);
  if (end === "reset") throw new UsageError(`${board} has closed the connection to ${describeTarget(target)}`);
}

async function openFirstRoute(
  { routes, board, target }: Destination,
  request: Pick<AccessRequest, "action" | "id">,
  signal: AbortSignal,
): Promise<Route> {
  const open = () => routes.open(buildAccessPath(board, { ...request, target }), signal);
  try {
    // A tunnel runs for long, and the voter of its last connection may have gone since.
    return await open().catch((thrown: unknown) => (thrown instanceof UsageError ? open() : Promise.reject(thrown)));
  } catch (cause) {
    if (!(cause instanceof ApiError) || cause.code !== 403) throw cause;
    const problem = `you have no right to use \`bramble ${target.type}\` with ${board} (create nodes/${target.type})`;
    const remedy = `an administrator can give it with the ClusterRole bramble:${target.type}`;
    throw new UsageError(`${problem}: ${remedy}`, { cause });
  }
}

/** Tries until there is a new route. Returns undefined if the connection ends first. */
async function resumeRoute(
  { routes, board, target }: Destination,
  id: string,
  connection: ResumableConnection,
  signal: AbortSignal,
): Promise<Route | undefined> {
  while (!connection.isOver) {
    await delay(systemClock, retryMs, signal);
    try {
      return await routes.open(buildAccessPath(board, { target, action: "resume", id }), signal);
    } catch (cause) {
      if (cause instanceof ApiError && finalCodes.has(cause.code)) throw new UsageError(messageOf(cause), { cause });
    }
  }
  return undefined;
}
