/** Connects local clients to a board: ssh on the standard streams, or any program on a tunnel's port. */
import { once } from "node:events";
import type { Socket } from "node:net";
import type { AdministratorFiles, CliContext } from "#cli/cli-actions.ts";
import { joinHostAndPort } from "#lib/endpoint.ts";
import { messageOf } from "#lib/errors.ts";
import { LocalListeners } from "#platform/host/clients/local-listeners.ts";
import type { Forward, TunnelRequest } from "../cli/access-actions.ts";
import { describeTarget } from "../contract/access-request.ts";
import { checkDestination, connectToBoard } from "./connect-to-board.ts";
import { wrapStandardStreams, wrapTcpSocket } from "./local-socket.ts";
import { recordProxyFailure } from "./proxy-outcome.ts";
import { VoterRoutes } from "./voter-routes.ts";

/** Connects the standard streams to the board's sshd, until sshd closes or `signal` aborts. Throws `UsageError`. */
export async function serveStandardStreams(files: AdministratorFiles, board: string, signal: AbortSignal) {
  try {
    await connectStandardStreams(await VoterRoutes.connect(files), board, signal);
  } catch (thrown) {
    await recordProxyFailure();
    throw thrown;
  }
}

async function connectStandardStreams(routes: VoterRoutes, board: string, signal: AbortSignal): Promise<void> {
  const finished = new AbortController();
  const socket = wrapStandardStreams(() => finished.abort());
  // ssh may have put the terminal into raw mode, where a line needs its carriage return.
  const notify = (line: string) => process.stderr.write(`bramble: ${line}${process.stderr.isTTY ? "\r\n" : "\n"}`);
  const stopped = AbortSignal.any([signal, finished.signal]);
  await connectToBoard({ routes, board, target: { type: "ssh" } }, socket, notify, stopped);
}

/** Listens on the local ports until `signal` aborts. A failed connection ends only itself. Throws `UsageError`. */
export async function serveTunnels(
  files: AdministratorFiles,
  { board, address, forwards }: TunnelRequest,
  io: Pick<CliContext, "out" | "err">,
  signal: AbortSignal,
): Promise<void> {
  const routes = await VoterRoutes.connect(files);
  for (const { target } of forwards) await checkDestination({ routes, board, target }, signal);
  using listeners = new LocalListeners();
  const connections = new Set<Promise<void>>();
  const notify = (line: string) => io.err(`bramble: ${line}\n`);
  const serve = (socket: Socket, { target }: Forward) => {
    // Each connection listens to a signal of its own, because Node warns about more than ten listeners.
    const connection = connectToBoard(
      { routes, board, target },
      wrapTcpSocket(socket),
      notify,
      AbortSignal.any([signal]),
    )
      .catch((thrown: unknown) => notify(messageOf(thrown)))
      .finally(() => connections.delete(connection));
    connections.add(connection);
  };
  for (const forward of forwards) {
    const local = await listeners.listen(address, forward.localPort, (socket) => serve(socket, forward));
    io.out(`${joinHostAndPort(address, local)} leads to ${describeTarget(forward.target)} through ${board}\n`);
  }
  if (!signal.aborted) await once(signal, "abort");
  await Promise.all(connections);
}
