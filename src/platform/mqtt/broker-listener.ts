/** The TLS port of a broker: accepts connections, tracks them, and takes renewed certificates while it listens. */
import { type AddressInfo, createServer as createNetServer, type Server as NetServer, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { createServer, type SecureVersion, type Server, type TLSSocket } from "node:tls";
import { messageOf, UsageError } from "#lib/errors.ts";
import type { Logger } from "#lib/logger.ts";
import { requireUsable, serverTlsOptions, type TlsCredentials } from "./tls-credentials.ts";

/** Thrown when the board does not currently have the listen address. The address may return, or may have changed. */
export class AbsentAddressError extends Error {
  override readonly name = "AbsentAddressError";
}

export interface BrokerListenerOptions {
  /** The only address to listen on. */
  readonly address: string;
  /** 0 for any free port; `port` then returns the chosen one. */
  readonly port: number;
  /** The key of the port in `identity.json`, for error messages. */
  readonly setting: string;
  readonly credentials: TlsCredentials;
  readonly minVersion: SecureVersion;
  /** Whether clients need a certificate of the fleet. */
  readonly requiresCertificate: boolean;
  readonly handshakeMsMax: number;
  readonly connectionsMax: number;
  readonly logger: Logger;
  /** Called after the handshake. */
  readonly onConnection: (socket: TLSSocket) => void;
}

export class BrokerListener {
  readonly #options: BrokerListenerOptions;
  readonly #server = createNetServer((socket) => this.#startTlsOnFirstBytes(socket));
  readonly #tls: Server;
  readonly #connections = new Set<Duplex>();

  constructor(options: BrokerListenerOptions) {
    const { credentials, requiresCertificate, handshakeMsMax, connectionsMax, logger, onConnection } = options;
    this.#options = options;
    this.#tls = createServer(
      {
        ...serverTlsOptions(credentials, options.minVersion),
        requestCert: true,
        rejectUnauthorized: requiresCertificate,
        handshakeTimeout: handshakeMsMax,
      },
      onConnection,
    );
    this.#server.maxConnections = connectionsMax;
    this.#tls.on("tlsClientError", (error) => logger.debug("handshake refused", { reason: messageOf(error) }));
  }

  /** Starts listening. Throws `UsageError` if the port is in use, and `AbsentAddressError` if the address is missing. */
  listen(): Promise<void> {
    return startListening(this.#server, this.#options, this.#options.setting);
  }

  /** The port that is listened on. */
  get port(): number {
    const address: AddressInfo | string | null = this.#server.address();
    return typeof address === "object" && address !== null ? address.port : this.#options.port;
  }

  /** The number of connections, including those still in their TLS handshake. */
  get connectionCount(): number {
    return this.#connections.size;
  }

  /** Also tracks a connection that was accepted elsewhere: it counts, and `close` ends it. */
  track(connection: Duplex): void {
    this.#connections.add(connection);
    connection.once("close", () => this.#connections.delete(connection));
  }

  /**
   * Uses `credentials` for new connections; open ones stay. Throws if the credentials are unusable, and changes
   * nothing.
   */
  reload(credentials: TlsCredentials): void {
    requireUsable(credentials);
    this.#tls.setSecureContext(serverTlsOptions(credentials, this.#options.minVersion));
  }

  /** Stops listening. `endSessions` ends the connections of the broker's clients; all others are closed afterwards. */
  async close(endSessions: () => void | Promise<void>): Promise<void> {
    const closed = new Promise<void>((resolve) => this.#server.close(() => resolve()));
    await endSessions();
    // Close the connections that are still in their handshake too, or they would keep the server open.
    for (const connection of this.#connections) connection.destroy();
    await closed;
  }

  /**
   * Starts TLS only after the client's first bytes arrive. Node then sizes the connection's receive buffer as those
   * bytes plus 16 KiB; otherwise it holds 64 KiB for the life of the connection.
   */
  #startTlsOnFirstBytes(socket: Socket): void {
    this.track(socket);
    const giveUp = () => socket.destroy();
    socket.on("error", giveUp).setTimeout(this.#options.handshakeMsMax, giveUp);
    socket.once("readable", () => {
      socket.setTimeout(0);
      if (socket.readableLength === 0) giveUp();
      else this.#tls.emit("connection", socket);
    });
  }
}

interface ListenPlace {
  readonly address: string;
  readonly port: number;
}

/** Starts listening; throws like `BrokerListener.listen`. `setting` is the port's key in `identity.json`. */
export function startListening(server: NetServer, { address, port }: ListenPlace, setting: string): Promise<void> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException) => {
      if (error.code === "EADDRINUSE") {
        const text = `port ${port} on ${address} is taken: stop what listens there (ss -ltnp 'sport = :${port}'), or change ${setting} in the board's identity.json`;
        reject(new UsageError(text, { cause: error }));
      } else if (error.code === "EADDRNOTAVAIL") {
        reject(new AbsentAddressError(`${address} is not an address of this board now`, { cause: error }));
      } else reject(error);
    };
    server.once("error", onError);
    server.listen(port, address, () => {
      server.off("error", onError);
      resolve();
    });
  });
}
