/** A port on loopback that stays open while the servers behind it come and go. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { parseEndpoint } from "#lib/endpoint.ts";
import { hasErrorCode, messageOf, UsageError } from "#lib/errors.ts";

export const loopback = "127.0.0.1";

/** The first byte of every TLS connection. */
const handshakeRecord = 0x16;

interface RelayOptions {
  /** 0 for any free port. */
  readonly port: number;
  /** The address of the server for a new connection; undefined to refuse it. */
  readonly findServer: () => string | undefined;
  /** The CA of the servers. If given, the relay adds TLS to connections without it, so that no browser warns. */
  readonly caPem?: string;
}

export class Relay implements Disposable {
  readonly #options: RelayOptions;
  readonly #server: Server = createServer({ noDelay: true }, (client) => this.#accept(client));
  readonly #clients = new Set<Socket>();

  private constructor(options: RelayOptions) {
    this.#options = options;
  }

  /** Throws `UsageError` if the port cannot be opened. */
  static async open(options: RelayOptions): Promise<Relay> {
    const relay = new Relay(options);
    await once(relay.#server.listen(options.port, loopback), "listening").catch((cause: unknown) => {
      const problem = hasErrorCode(cause, "EADDRINUSE") ? "is in use" : `cannot be opened (${messageOf(cause)})`;
      throw new UsageError(`port ${options.port} ${problem}: give another with --port, or leave it out`, { cause });
    });
    return relay;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    for (const client of this.#clients) client.destroy();
  }

  #accept(client: Socket): void {
    this.#clients.add(client);
    client.on("close", () => this.#clients.delete(client));
    client.on("error", () => client.destroy());
    client.once("data", (first: Buffer) => {
      const endpoint = parseEndpoint(this.#options.findServer() ?? "");
      if (endpoint === undefined) return void client.destroy();
      const { caPem: ca } = this.#options;
      const server =
        ca === undefined || first[0] === handshakeRecord ? connect(endpoint) : connectTls({ ...endpoint, ca });
      server.setNoDelay();
      server.on("error", () => client.destroy());
      client.on("close", () => server.destroy());
      server.write(first);
      client.pipe(server).pipe(client);
    });
  }
}
