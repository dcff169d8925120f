/**
 * Links for copies between boards: TLS within the mesh, with the boards' certificates on both sides. An address would
 * not prove the sender, because a board also forwards its pods' connections from its own.
 */
import { once } from "node:events";
import { type AddressInfo, connect as connectTcp } from "node:net";
import { connect, createServer, type TLSSocket } from "node:tls";
import { secureContextOf, type TlsCredentials } from "../../../../platform/mqtt/tls-credentials.ts";
import { identityOf } from "../../../../platform/pki/peer-identity.ts";
import type { CopyLink } from "../../board/transfer/ports.ts";

export const copyPort = 10_061;

const handshakeMsMax = 10_000;
const connectionsMax = 256;

export interface MeshBoard {
  readonly name: string;
  readonly address: string;
}

/** Opens a TLS link to another board and verifies its name. `localAddress` is this board's mesh address. */
export async function dialBoard(
  { name, address }: MeshBoard,
  { localAddress, credentials }: { readonly localAddress: string; readonly credentials: TlsCredentials },
  signal: AbortSignal,
  port = copyPort,
): Promise<CopyLink> {
  const socket = connect({
    socket: connectTcp({ host: address, port, localAddress, noDelay: true }),
    secureContext: secureContextOf(credentials),
    checkServerIdentity: (_, certificate) =>
      identityOf(certificate)?.node === name ? undefined : new Error(`its certificate is not that of ${name}`),
  });
  const link = socketToLink(socket);
  const timeout = AbortSignal.timeout(handshakeMsMax);
  try {
    await once(socket, "secureConnect", { signal: AbortSignal.any([signal, timeout]) });
    return link;
  } catch (thrown) {
    socket.destroy();
    throw timeout.aborted ? new Error("the connection timed out") : thrown;
  }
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
  const toTlsOptions = ({ caPem, certificatePem, keyPem }: TlsCredentials) =>
    ({ ca: caPem, cert: certificatePem, key: keyPem, minVersion: "TLSv1.3" }) as const;
  const options = { requestCert: true, rejectUnauthorized: true, handshakeTimeout: handshakeMsMax, noDelay: true };
  const server = createServer({ ...toTlsOptions(credentials), ...options }, (socket) => {
    const link = socketToLink(socket);
    const board = identityOf(socket.getPeerCertificate())?.node;
    if (board === undefined) socket.destroy();
    else accept(board, link);
  });
  server.on("tlsClientError", (_, socket) => socket.destroy());
  server.maxConnections = connectionsMax;
  server.listen(port, address);
  await once(server, "listening");
  return {
    port: (server.address() as AddressInfo).port,
    renew: (next) => server.setSecureContext(toTlsOptions(next)),
    [Symbol.dispose]: () => void server.close(),
  };
}

function socketToLink(socket: TLSSocket): CopyLink {
  // Ignores the error event, because reads and writes report the same error.
  socket.on("error", () => {});
  return {
    [Symbol.asyncIterator]: () => socket[Symbol.asyncIterator](),
    write: (bytes) =>
      new Promise((resolve, reject) => socket.write(bytes, (error) => (error ? reject(error) : resolve()))),
    close: () => void socket.destroy(),
  };
}
