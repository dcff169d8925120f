/**
 * TLS between boards within the mesh, with the boards' certificates on both sides. An address would not prove the
 * sender, because a board also forwards its pods' connections from its own.
 */
import { once } from "node:events";
import { connect as connectTcp, type Socket } from "node:net";
import { connect, createServer, type Server, type TLSSocket } from "node:tls";
import { hostOf } from "#lib/endpoint.ts";
import { secureContextOf, serverTlsOptions, type TlsCredentials } from "../mqtt/tls-credentials.ts";
import { identityOf } from "../pki/peer-identity.ts";

const handshakeMsMax = 10_000;
const connectionsMax = 320;
const handshakesMax = 64;

export interface MeshBoard {
  readonly name: string;
  readonly address: string;
}

export interface MeshCaller {
  /** This board's mesh address. */
  readonly localAddress: string;
  readonly credentials: TlsCredentials;
}

/** Connects to another board and verifies its name. The socket's errors show in its reads and writes. */
export async function connectToBoard(
  { name, address }: MeshBoard,
  port: number,
  { localAddress, credentials }: MeshCaller,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const socket = connect({
    socket: connectTcp({ host: address, port, localAddress, noDelay: true }),
    secureContext: secureContextOf(credentials),
    checkServerIdentity: (_, certificate) =>
      identityOf(certificate)?.node === name ? undefined : new Error(`its certificate is not that of ${name}`),
  });
  socket.on("error", () => {});
  const timeout = AbortSignal.timeout(handshakeMsMax);
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.any([signal, timeout]) });
    return socket;
  } catch (thrown) {
    socket.destroy();
    throw timeout.aborted ? new Error("the connection timed out") : thrown;
  }
}

/** Creates a server for the fleet's boards. `accept` gets the other board's certified name, and must close the socket. */
export function createBoardServer(
  credentials: TlsCredentials,
  accept: (board: string, socket: TLSSocket) => void,
): Server {
  const options = { requestCert: true, rejectUnauthorized: true, handshakeTimeout: handshakeMsMax, noDelay: true };
  const server = createServer({ ...serverTlsOptions(credentials, "TLSv1.3"), ...options }, (socket) => {
    socket.on("error", () => {});
    const board = identityOf(socket.getPeerCertificate())?.node;
    if (board === undefined) socket.destroy();
    else accept(board, socket);
  });
  server.on("tlsClientError", (_, socket) => socket.destroy());
  server.maxConnections = connectionsMax;
  limitHandshakes(server);
  return server;
}

/** Keeps pods, which can reach the port, from using up the connections: the busiest address loses its oldest handshake. */
function limitHandshakes(server: Server): void {
  const pending = new Map<string, Socket>();
  const formatPeer = ({ remoteAddress, remotePort }: Socket) => `${remoteAddress}:${remotePort}`;
  server.on("secureConnection", (socket) => pending.delete(formatPeer(socket)));
  server.on("connection", (socket: Socket) => {
    const peer = formatPeer(socket);
    pending.set(peer, socket);
    socket.once("close", () => pending.get(peer) === socket && pending.delete(peer));
    if (pending.size <= handshakesMax) return;
    const byAddress = Map.groupBy(pending, ([each]) => hostOf(each));
    const busiest = byAddress.values().reduce((one, other) => (other.length > one.length ? other : one));
    for (const [oldest, itsSocket] of busiest.slice(0, 1)) {
      pending.delete(oldest);
      itsSocket.destroy();
    }
  });
}

/** Replaces the server's certificate for new connections. */
export function renewBoardServer(server: Server, credentials: TlsCredentials): void {
  server.setSecureContext(serverTlsOptions(credentials, "TLSv1.3"));
}
