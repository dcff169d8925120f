/** Links for copies between boards: TLS within the mesh. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import type { TLSSocket } from "node:tls";
import {
  connectToBoard,
  createBoardServer,
  type MeshBoard,
  type MeshCaller,
  renewBoardServer,
} from "#platform/board/mesh-tls.ts";
import type { TlsCredentials } from "#platform/mqtt/tls-credentials.ts";
import type { CopyLink } from "../../board/transfer/ports.ts";

export const copyPort = 10_061;

/** Opens a TLS link to another board and verifies its name. */
export async function dialBoard(
  board: MeshBoard,
  caller: MeshCaller,
  signal: AbortSignal,
  port = copyPort,
): Promise<CopyLink> {
  return socketToLink(await connectToBoard(board, port, caller, signal));
}

export interface CopyListener extends Disposable {
  readonly port: number;
  /** Replaces the TLS certificate for new connections. */
  renew(credentials: TlsCredentials): void;
}

/** Listens for TLS links, or rejects. `accept` gets the other board's certified name, and must close the link. */
export async function listenForCopies(
  address: string,
  credentials: TlsCredentials,
  accept: (board: string, link: CopyLink) => void,
  port = copyPort,
): Promise<CopyListener> {
  const server = createBoardServer(credentials, (board, socket) => accept(board, socketToLink(socket)));
  server.listen(port, address);
  await once(server, "listening");
  return {
    port: (server.address() as AddressInfo).port,
    renew: (next) => renewBoardServer(server, next),
    [Symbol.dispose]: () => void server.close(),
  };
}

function socketToLink(socket: TLSSocket): CopyLink {
  return {
    [Symbol.asyncIterator]: () => socket[Symbol.asyncIterator](),
    write: (bytes) =>
      new Promise((resolve, reject) => socket.write(bytes, (error) => (error ? reject(error) : resolve()))),
    close: () => void socket.destroy(),
  };
}
