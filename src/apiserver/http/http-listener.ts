/**
 * The HTTPS listener: TLS with the fleet's certificates, and limits for each connection. It opens its port before the
 * rest of a voter starts.
 */

import { constants, createPrivateKey, X509Certificate } from "node:crypto";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, type ServerOptions } from "node:https";
import type { AddressInfo, Socket } from "node:net";
import { createServer as createTlsServer, type TLSSocket, type Server as TlsServer } from "node:tls";
import { ApiError } from "#api/api-error.ts";
import type { Clock } from "#lib/clock.ts";
import { epochMs } from "#lib/dates.ts";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { linkProtocol } from "#protocol/board-link.ts";
import { distrustCertificate } from "../authentication/authenticate.ts";
import { judgeExpiry } from "../authentication/certificate-expiry.ts";
import { isBoardSocket, type RemovedBoards, removedReason, revokedReason } from "../joining/removed-boards.ts";
import { upgradeProtocol } from "../streams/upgrade.ts";
import { refuseUpgrade } from "../streams/upgrade-answer.ts";
import { EarlyRequests } from "./early-requests.ts";
import { limitHeaders } from "./header-limit.ts";

export interface TlsFiles {
  /** The board's own certificate. */
  readonly certPem: string;
  readonly keyPem: string;
  /** The fleet's CA. It signs client certificates, and a joining board checks it before sending its token. */
  readonly caPem: string;
}

/** Supplies separate TLS certificates for some of the listener's local addresses. */
export interface TlsByAddress {
  applies(localAddress: string): boolean;
  /** Returns the certificate for an address. Called once per address, and again after a failure. */
  filesFor(localAddress: string): Promise<TlsFiles>;
}

export interface HttpListenerOptions {
  readonly tls: TlsFiles;
  /** The address to listen on; `0.0.0.0` for every interface. */
  readonly address: string;
  /** The port to listen on; 0 for any free port. */
  readonly port: number;
  /** The clock for certificate expiry, which may be more accurate than the system clock. */
  readonly clock?: Clock;
  /** Refuses revoked certificates, and those of removed boards. */
  readonly removed?: Pick<RemovedBoards, "admitConnection">;
  readonly log: Logger;
}

/** The handlers of requests. Neither throws. */
export interface HttpHandlers {
  handle(request: IncomingMessage, response: ServerResponse): Promise<void>;
  /** Handles protocol upgrades; without it, none is accepted. */
  readonly upgrade?: (request: IncomingMessage, socket: Socket, head: Buffer) => Promise<void>;
}

export interface HttpListener {
  /** Opens the port. Throws `UsageError` if it cannot be bound. */
  listen(): Promise<void>;
  /** Installs the handlers for all further requests. */
  serve(handlers: HttpHandlers): void;
  /** Passes on the connections that ask for `linkProtocol`, after their handshake. Until this call they are closed. */
  serveLinks(accept: (socket: TLSSocket) => void): void;
  /** Stops listening, and ends open connections, including watches. */
  close(): Promise<void>;
  /** Uses a renewed certificate for new connections only. If it is unusable, throws and keeps the old one. */
  setTls(tls: TlsFiles): void;
  /** Sets separate certificates for some local addresses, for new connections. Call it only once. */
  setTlsByAddress(choice: TlsByAddress): void;
  readonly port: number;
}

const connectionsMax = 2000;
const headersMsMax = 10_000;
/** The timeout for receiving a whole request, including its body. */
const requestMsMax = 60_000;
const idleMsMax = 120_000;
const handshakeMsMax = 10_000;
/** A watch may be silent for hours: the kernel probes whether its client is still there. */
const keepAliveProbeMs = 30_000;

/** The delay before a removed board's open connections are closed. */
const leavingMs = 3_000;
/** The delay before the open connections of a revoked certificate are closed. */
const revokingMs = 1_000;

export function createHttpListener({ tls, address, port, clock, removed, log }: HttpListenerOptions): HttpListener {
  const early = new EarlyRequests();
  let handlers: HttpHandlers = early;
  const shouldUpgradeCallback = (request: IncomingMessage) =>
    handlers.upgrade !== undefined && upgradeProtocol(request) !== undefined;
  const server = createServer(
    { ...serverOptions, ...secureContext(tls), ALPNProtocols: ["http/1.1", linkProtocol], shouldUpgradeCallback },
    (request, response) => void handlers.handle(request, response),
  );
  server.maxConnections = connectionsMax;
  limitHeaders(server);
  server.on("secureConnection", (socket) => {
    if (clock !== undefined && judgeExpiry(socket, epochMs(clock.now()))?.hasExpired) distrustCertificate(socket);
    const refuse = () => distrustCertificate(socket, isBoardSocket(socket) ? removedReason : revokedReason);
    const onRemoved = () => {
      refuse();
      // Close after a delay, because the client may be waiting for the reply to the very request that ended its access.
      clock?.after(isBoardSocket(socket) ? leavingMs : revokingMs, () => socket.destroy());
    };
    if (removed?.admitConnection(socket, onRemoved) === false) refuse();
  });
  const upgraded = new Set<Socket>();
  server.on("upgrade", (request, socket: Socket, head) => {
    // While a request's body is incomplete, Node gives a plain stream in the place of the socket.
    if (!request.complete) {
      socket.on("error", () => {});
      refuseUpgrade(request.socket, 400, ApiError.badRequest("an upgrade request must have no body").toStatus());
      return;
    }
    upgraded.add(socket);
    socket.once("close", () => upgraded.delete(socket));
    void handlers.upgrade?.(request, socket, head);
  });
  let acceptLink: (socket: TLSSocket) => void = (socket) => socket.destroy();
  divertLinks(server, (socket) => {
    upgraded.add(socket);
    socket.once("close", () => upgraded.delete(socket));
    acceptLink(socket);
  });
  let boundPort = port;

  return {
    async listen() {
      await new Promise<void>((resolve, reject) => {
        server.once("error", (error: NodeJS.ErrnoException) => reject(listenError(error, address, port)));
        server.listen(port, address, resolve);
      });
      server.removeAllListeners("error");
      server.on("error", (error) => log.error("API listener failed", { error: error.message }));
      boundPort = (server.address() as AddressInfo).port;
    },
    serve(given) {
      handlers = given;
      early.handOver((request, response) => void given.handle(request, response));
    },
    serveLinks(accept) {
      acceptLink = accept;
    },
    async close() {
      const closed = new Promise<void>((resolve) => server.close(() => resolve()));
      server.closeAllConnections();
      // The server no longer manages upgraded sockets, but `close` still waits for them.
      for (const socket of upgraded) socket.destroy();
      await closed;
    },
    setTls(renewed) {
      validateTlsFiles(renewed);
      server.setSecureContext(secureContext(renewed));
    },
    setTlsByAddress: (choice) => divertHandshakes(server, choice, log),
    get port() {
      return boundPort;
    },
  };
}

/** Keeps boards' links from the HTTP server, and from its limit of connections: the broker has its own. */
function divertLinks(server: TlsServer, accept: (socket: TLSSocket) => void): void {
  const usual = server.listeners("secureConnection");
  server.removeAllListeners("secureConnection").on("secureConnection", (socket: TLSSocket) => {
    if (socket.alpnProtocol !== linkProtocol) {
      for (const listener of usual) listener.call(server, socket);
      return;
    }
    server.maxConnections += 1;
    socket.on("error", () => socket.destroy());
    socket.once("close", () => {
      server.maxConnections -= 1;
    });
    accept(socket);
  });
}

/** Lets another TLS server make the handshakes at the chosen addresses, and pass its connections back to `server`. */
function divertHandshakes(server: TlsServer, choice: TlsByAddress, log: Logger): void {
  const usual = server.listeners("connection");
  const diverted = new Map<string, Promise<TlsServer>>();
  const open = async (address: string) => {
    const tls = await choice.filesFor(address);
    const options = { ...serverOptions, ...secureContext(tls), cert: tls.certPem };
    return createTlsServer(options, (socket) => server.emit("secureConnection", socket)).on(
      "tlsClientError",
      (_, socket) => socket.destroy(),
    );
  };
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const { localAddress = "" } = socket;
    if (!choice.applies(localAddress)) {
      for (const listener of usual) listener.call(server, socket);
      return;
    }
    const opening = diverted.getOrInsertComputed(localAddress, () => open(localAddress));
    socket.on("error", () => socket.destroy());
    opening.then(
      (other) => socket.destroyed || other.emit("connection", socket),
      (error: unknown) => {
        log.warn("the API has no certificate for one of its addresses", { localAddress, reason: messageOf(error) });
        diverted.delete(localAddress);
        socket.destroy();
      },
    );
  });
}

const serverOptions: ServerOptions = {
  requestCert: true,
  // Requests without a certificate are refused later, because joining and health checks need none.
  rejectUnauthorized: false,
  ALPNProtocols: ["http/1.1"],
  headersTimeout: headersMsMax,
  requestTimeout: requestMsMax,
  keepAliveTimeout: idleMsMax,
  handshakeTimeout: handshakeMsMax,
  connectionsCheckingInterval: headersMsMax,
  keepAlive: true,
  keepAliveInitialDelay: keepAliveProbeMs,
};

/** Builds the TLS options. The chain includes the CA, because a joining board learns it from there. */
function secureContext({ certPem, keyPem, caPem }: TlsFiles) {
  return {
    minVersion: "TLSv1.2" as const,
    // A client that asks for ChaCha20 first has no AES instructions.
    secureOptions: constants.SSL_OP_PRIORITIZE_CHACHA,
    cert: `${certPem.trim()}\n${caPem.trim()}\n`,
    key: keyPem,
    ca: caPem,
  };
}

/** Validates the files first, because TLS would trust all public authorities if the CA were empty. */
function validateTlsFiles({ certPem, keyPem, caPem }: TlsFiles): void {
  new X509Certificate(caPem);
  if (new X509Certificate(certPem).checkPrivateKey(createPrivateKey(keyPem))) return;
  throw new Error("the private key does not match the certificate");
}

function listenError(error: NodeJS.ErrnoException, address: string, port: number): Error {
  switch (error.code) {
    case "EADDRINUSE":
      return new UsageError(
        `port ${port} is in use: stop the program that listens on it (ss -ltnp 'sport = :${port}' names it), or change ports.api in the identity.json of every board`,
      );
    case "EACCES":
      return new UsageError(
        `no permission to listen on port ${port}: run as root, or change ports.api in identity.json to one above 1023`,
      );
    case "EADDRNOTAVAIL":
      return new UsageError(`no interface has the address ${address}: configure one that this board has`);
    default:
      return error;
  }
}
